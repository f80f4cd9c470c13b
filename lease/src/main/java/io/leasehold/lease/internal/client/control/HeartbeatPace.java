package io.leasehold.lease.internal.client.control;

/// Decides which heartbeats a session sends. Not thread-safe.
///
/// A *quiet* session holds no lease, is no writer and makes no one-sided access. It needs no close bound of the node's clock and cannot be
/// recalled, so it skips some heartbeats, each of which costs the node three wake-ups.
public final class HeartbeatPace {
    private static final int PERIODS_MAX = 4;

    private final long periods;
    private long skipped;
    private long doorbellsBefore;

    /// Creates the pace of a session that is asked every `periodNanos`, and must never be silent for longer than `silenceNanos`.
    public HeartbeatPace(long periodNanos, long silenceNanos) {
        periods = Math.clamp(silenceNanos / periodNanos, 1, PERIODS_MAX);
    }

    /// Counts a period, and returns whether a heartbeat ends it.
    ///
    /// @param doorbells how many the session has rung so far
    public boolean isDue(boolean holdsLeaseOrWriter, long doorbells) {
        boolean isDue = holdsLeaseOrWriter || doorbells != doorbellsBefore || ++skipped == periods;
        doorbellsBefore = doorbells;
        skipped = isDue ? 0 : skipped;
        return isDue;
    }
}
