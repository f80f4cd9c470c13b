package io.leasehold.trials.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/// One kill, pause or outage.
///
/// @param client the client that is killed or paused, or that is busy while the node or the network fails
record Disturbance(Kind kind, int client, Duration length) {
    enum Kind { CUT, PAUSE_CLIENT, PAUSE_NODE, HOLD, KILL }

    static final List<Kind> OUTAGES = List.of(Kind.CUT, Kind.PAUSE_CLIENT, Kind.PAUSE_NODE, Kind.HOLD);
    private static final long SHORT_MILLIS_MIN = 50;
    private static final long SHORT_MILLIS_MAX = 2000;

    /// Returns four kills and one outage of each kind in random order, so that the counts of a run do not depend on its seed. The kinds
    /// take turns at exceeding the session term.
    static List<Disturbance> round(int number, Duration longestOutage, Random random) {
        List<Disturbance> round = new ArrayList<>();
        for (Kind kind : OUTAGES) {
            long millis = kind == OUTAGES.get(number % OUTAGES.size())
                    ? random.nextLong(Plan.SESSION_TERM.plusSeconds(1).toMillis(), longestOutage.toMillis() + 1)
                    : random.nextLong(SHORT_MILLIS_MIN, SHORT_MILLIS_MAX);
            int client = kind == Kind.CUT || kind == Kind.HOLD ? 2 * random.nextInt(Plan.CLIENTS / 2) : random.nextInt(Plan.CLIENTS);
            round.add(new Disturbance(kind, client, Duration.ofMillis(millis)));
            round.add(new Disturbance(Kind.KILL, random.nextInt(1, Plan.CLIENTS), Duration.ZERO));
        }
        Collections.shuffle(round, random);
        return round;
    }
}
