package io.leasehold.lease.internal.node.memory;

/// The ids that one server thread gives its leases. They grow, and no other thread has any of them.
public final class LeaseIds {
    private final int thread;
    private final int threads;
    private long last;

    /// @param thread the number of this one, from 0
    public LeaseIds(int thread, int threads) {
        this.thread = thread;
        this.threads = threads;
        last = thread;
    }

    int thread() {
        return thread;
    }

    /// The next id that is greater than `floor`.
    long nextAbove(long floor) {
        last += last >= floor ? threads : ((floor - last) / threads + 1) * threads;
        return last;
    }
}
