package io.leasehold.rdma.internal.shared;

/// How often something may be done: so many times at once, and from then on no oftener than it has become due again. For one thread.
///
/// This is the generic cell rate algorithm: all that is kept is when the next one would be due.
public final class Pace {
    private final long intervalNanos;
    private final long aheadNanos;
    private long dueNanos;

    /// @param intervalNanos how often it becomes due
    /// @param atOnce how often it may be done before that matters
    /// @param nowNanos the clock now
    public Pace(long intervalNanos, int atOnce, long nowNanos) {
        this.intervalNanos = intervalNanos;
        aheadNanos = intervalNanos * atOnce;
        dueNanos = nowNanos;
    }

    /// How long it is until all that was counted has become due.
    public long waitNanos(long nowNanos) {
        return Math.max(0, dueNanos - nowNanos - aheadNanos);
    }

    /// Asks to do it once more, which counts unless it takes longer than `patienceNanos`.
    ///
    /// @return how long to wait first
    public long next(long nowNanos, long patienceNanos) {
        long due = (dueNanos - nowNanos < 0 ? nowNanos : dueNanos) + intervalNanos;
        long wait = Math.max(0, due - nowNanos - aheadNanos);
        if (wait <= patienceNanos) {
            dueNanos = due;
        }
        return wait;
    }
}
