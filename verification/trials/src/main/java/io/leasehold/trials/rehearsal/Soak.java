package io.leasehold.trials.rehearsal;

import com.google.common.collect.ContiguousSet;
import com.google.common.collect.Lists;
import io.leasehold.lease.NodeOptions;
import io.leasehold.trials.driver.Fault;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// A long plan of kills, pauses and outages, with default terms and a small node, whose memory a [MemoryWatch] follows.
///
/// @param disturbances how many kills, pauses and outages there are; half of them are kills
/// @param interval the mean time from one disturbance to the next
/// @param longestOutage the upper bound for pauses and outages that exceed the session term
/// @param seed chooses the disturbances and each thread's calls; their interleaving is up to the machine
public record Soak(int disturbances, Duration interval, Duration longestOutage, int nodeMebibytes, long seed, Fault fault) {
    private static final int CLIENTS = 4;
    private static final Duration SESSION_TERM = NodeOptions.ofMemory(1 << 26).sessionTerm();
    private static final List<Action> OUTAGES = List.of(Action.CUT, Action.PAUSE_CLIENT, Action.PAUSE, Action.HOLD);
    private static final int SCENES_PER_BOUT = OUTAGES.size() + 1;

    /// Runs it, and returns what went wrong.
    ///
    /// @param samples the directory for the samples and their plot
    /// @param progress gets a line for each step
    public Optional<String> run(Path root, Path samples, Consumer<String> progress) throws IOException {
        RandomGenerator random = new SplittableRandom(seed);
        List<Plan.Structure> structures = Stream.of(HistoryShape.values()).filter(shape -> shape.isPadded() || shape == HistoryShape.MERGES)
                .map(shape -> shape.structure(0, random.nextLong())).toList();
        int pairs = Math.ceilDiv(disturbances, 2);
        // A scene is drawn when its turn comes, since a soak may last for months.
        List<List<Plan.Step>> scenes = Lists.transform(ContiguousSet.closedOpen(0, pairs + (pairs - 1) / OUTAGES.size()).asList(),
                number -> drawBout(number / SCENES_PER_BOUT).get(number % SCENES_PER_BOUT));
        try (MemoryWatch watch = new MemoryWatch((long) nodeMebibytes << 20, samples)) {
            Crew.Terms terms = new Crew.Terms(CLIENTS, SESSION_TERM, interval, false, fault, crew -> watch.begin(crew, progress));
            return Rehearsal.run(new Plan(seed, Plan.Deployment.withCrew(nodeMebibytes, terms), structures, scenes), root, new Coverage(),
                    progress);
        }
    }

    /// Each kind of outage comes once, with a kill beside it, so the counts do not depend on the seed. The kinds take turns at exceeding
    /// the session term.
    private List<List<Plan.Step>> drawBout(int bout) {
        RandomGenerator random = new SplittableRandom(new SplittableRandom(seed).nextLong() + bout);
        List<List<Plan.Step>> scenes = new ArrayList<>();
        for (Action outage : OUTAGES) {
            long millis = outage == OUTAGES.get(bout % OUTAGES.size())
                    ? random.nextLong(SESSION_TERM.plusSeconds(1).toMillis(), longestOutage.toMillis() + 1) : random.nextLong(50, 2000);
            scenes.add(List.of(new Plan.Step(outage, random.nextLong(), Duration.ofMillis(millis)),
                    new Plan.Step(Action.KILL_CLIENT, random.nextLong())));
        }
        Collections.shuffle(scenes, random);
        scenes.add(List.of(new Plan.Step(Action.TAKE_STOCK, 0)));
        return scenes;
    }
}
