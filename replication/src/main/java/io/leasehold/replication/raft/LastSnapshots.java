package io.leasehold.replication.raft;

import io.leasehold.replication.state.Structures;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Has the replicas of a node that is about to stop write snapshots, since those load faster than their logs replay. They are ordinary
/// snapshots, so the process may be killed at any point, and closing a replica abandons one that is not done. Not thread-safe.
final class LastSnapshots {
    /// It leaves the hand-over half of the 10 s that Docker allows for a stop by default.
    static final Duration TIME_MAX = Duration.ofSeconds(5);
    /// A larger state would not be written in that time, and its sync could hold up the stop.
    static final long STATE_BYTES_MAX = 1L << 30;
    /// What the logs may need of the disk meanwhile.
    static final long SPARE_BYTES = 256 << 20;
    private static final Duration POLL = Duration.ofMillis(50);

    private final LongSupplier freeBytes;
    private final LongSupplier clock;
    private final BooleanSupplier isCancelled;
    private final long startNanos;

    /// What this class needs of a replica.
    interface Candidate {
        /// Waits so long for the snapshot that is being written, and returns whether none is any more.
        boolean awaitWriter(Duration timeout);

        /// Whether a snapshot would shorten its next start noticeably.
        boolean gains();

        /// No less than a snapshot takes, as a rule.
        long stateBytes();

        /// Begins a snapshot, unless the replica is busy.
        void begin();
    }

    private record Running(RunningReplica one) implements Candidate {
        @Override
        public boolean awaitWriter(Duration timeout) {
            return one.replica().snapshots().awaitWriter(timeout);
        }

        /// The snapshot of a suspended object holds its log.
        @Override
        public boolean gains() {
            return one.replica().snapshots().paysAtStop()
                    && !(one.replica().contents() instanceof Structures structures && structures.hasSuspendedObject());
        }

        @Override
        public long stateBytes() {
            return one.replica().sizeBytes();
        }

        @Override
        public void begin() {
            one.replica().snapshotNow(one.division().getRaftLog(), one.loan());
        }
    }

    /// @param freeBytes of the disk
    LastSnapshots(LongSupplier freeBytes, LongSupplier clock, BooleanSupplier isCancelled) {
        this.freeBytes = freeBytes;
        this.clock = clock;
        this.isCancelled = isCancelled;
        startNanos = clock.getAsLong();
    }

    static Candidate of(RunningReplica replica) {
        return new Running(replica);
    }

    /// Writes one after the other, so that the disk needs room for one, and the time suffices for some if not for all.
    void write(List<Candidate> replicas) {
        for (Candidate replica : replicas) {
            if (replica.stateBytes() <= STATE_BYTES_MAX && await(replica) && replica.gains()
                    && freeBytes.getAsLong() >= 2 * replica.stateBytes() + SPARE_BYTES) {
                replica.begin();
                boolean _ = await(replica);
            }
        }
    }

    /// Returns whether it may go on.
    private boolean await(Candidate replica) {
        while (!isCancelled.getAsBoolean() && clock.getAsLong() - startNanos < TIME_MAX.toNanos()) {
            if (replica.awaitWriter(POLL)) {
                return true;
            }
        }
        return false;
    }
}
