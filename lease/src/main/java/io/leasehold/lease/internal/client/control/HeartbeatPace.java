package io.leasehold.lease.internal.client.control;

/// Decides which heartbeats a session sends. Not thread-safe.
///
/// A *quiet* session holds no lease, is no writer and makes no one-sided access. It needs no tight bound on the node's clock and cannot be
/// recalled, so it skips some heartbeats. All sessions align their heartbeats to the same instants of the node's clock, since a wake-up
/// costs the node more than a heartbeat does.
public final class HeartbeatPace {
    private static final int PERIODS_MAX = 4;
    /// So many instants lie in a period. With fewer, a request would wait behind longer bursts.
    private static final int INSTANTS = 5;

    private final long periodNanos;
    private final long periods;
    private long skipped;
    private long doorbellsBefore;

    /// Creates the pace of a session that is asked every `periodNanos`, and must never be silent for longer than `silenceNanos`.
    public HeartbeatPace(long periodNanos, long silenceNanos) {
        this.periodNanos = periodNanos;
        periods = Math.clamp(silenceNanos / periodNanos, 1, PERIODS_MAX);
    }

    /// How long the next period lasts, if it begins when the node's clock says `nodeNanos`. That is never longer than a full one.
    public long delayNanos(long nodeNanos) {
        return periodNanos - Math.floorMod(nodeNanos, periodNanos / INSTANTS);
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
