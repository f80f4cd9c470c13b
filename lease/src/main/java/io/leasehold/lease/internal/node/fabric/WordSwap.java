package io.leasehold.lease.internal.node.fabric;

/// One compare-and-swap of a lease word, which [LoopBack] carries out.
public final class WordSwap {
    private final long address;
    private final int remoteKey;
    private long expected;
    private long desired;
    private long observed;

    WordSwap(long address, int remoteKey) {
        this.address = address;
        this.remoteKey = remoteKey;
    }

    long address() {
        return address;
    }

    int remoteKey() {
        return remoteKey;
    }

    public void aim(long newExpected, long newDesired) {
        expected = newExpected;
        desired = newDesired;
        observed = ~newExpected;
    }

    long expected() {
        return expected;
    }

    public long desired() {
        return desired;
    }

    /// What the word held before.
    public long observed() {
        return observed;
    }

    void observed(long value) {
        observed = value;
    }

    /// Whether the word holds what was desired. It may have before: a swap that is repeated because its first try was in doubt
    /// finds its own work.
    public boolean isDone() {
        return observed == expected || observed == desired;
    }
}
