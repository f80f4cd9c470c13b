package io.leasehold.replication.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// Paces the restarts of replicas that Ratis has closed, and gives up on a replica that keeps failing. Only the thread of `MemberUpkeep`
/// uses it.
final class ReplicaRestarts {
    private static final int RESTARTS_MAX = 6;
    /// A replica that has run for so long starts with a clean record. It may first replay its log for minutes, and only then fail.
    private static final long STEADY_NANOS = Duration.ofMinutes(10).toNanos();
    /// The first pause is this part of the election timeout, and each further one is twice as long.
    private static final int FIRST_PAUSE_PART = 8;

    private final long firstPauseNanos;
    private final LongSupplier clock;
    private final Map<Integer, Streak> byGroup = new HashMap<>();

    private record Streak(int failures, long restartedNanos) {
    }

    ReplicaRestarts(Timeouts timeouts, LongSupplier clock) {
        firstPauseNanos = timeouts.election().toNanos() / FIRST_PAUSE_PART;
        this.clock = clock;
    }

    /// Returns whether a closed replica may start again now, and counts that.
    ///
    /// @param isDismissed whether it was closed for not being a member, which is no failure, and lasts until a leader admits it
    /// @throws IOException if it has failed too often
    boolean tryRestart(int group, boolean isDismissed) throws IOException {
        long nowNanos = clock.getAsLong();
        byGroup.values().removeIf(streak -> nowNanos - streak.restartedNanos > STEADY_NANOS);
        Streak last = byGroup.get(group);
        int failures = last == null || isDismissed ? 0 : last.failures;
        if (failures == RESTARTS_MAX) {
            throw new IOException("its replica of group " + group + " has failed again after " + RESTARTS_MAX + " restarts; look for"
                    + " Ratis's error in the log, and replace this member if another start does not help");
        }
        if (last != null && nowNanos - last.restartedNanos < (firstPauseNanos << failures)) {
            return false;
        }
        byGroup.put(group, new Streak(isDismissed ? 0 : failures + 1, nowNanos));
        return true;
    }
}
