package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.Quota;

/// The memory that is charged to one principal. Only the control thread uses it.
public final class Account {
    /// A small quota still allows so many names.
    private static final int NAMES_MIN = 64;

    private final String principal;
    private Quota quota;
    private long usedBytes;
    private int names;

    public Account(String principal, Quota quota) {
        this.principal = principal;
        this.quota = quota;
    }

    public Quota quota() {
        return quota;
    }

    /// The principal keeps what it holds beyond a smaller quota.
    public void setQuota(Quota changed) {
        quota = changed;
    }

    /// How much more it may allocate.
    public long roomBytes() {
        return Math.max(0, quota.memoryBytes() - usedBytes);
    }

    /// Whether it has no larger a share of the node's names than its quota is of the node's memory. Small allocations would otherwise take
    /// all names.
    public boolean mayAddName(long nodeBytes, int nodeNames) {
        return names < Math.max(NAMES_MIN, (double) quota.memoryBytes() / nodeBytes * nodeNames);
    }

    /// @param sign 1 when it is allocated, and -1 when it is freed
    void charge(Allocation allocation, int sign) {
        usedBytes += sign * allocation.reservedBytes();
        names += allocation.use() instanceof Allocation.Use.Named || allocation.use() instanceof Allocation.Use.HeapRoot ? sign : 0;
    }

    /// Says how much of its quota is in use.
    public String describe() {
        return "'" + principal + "' has " + usedBytes + " bytes in " + names + " names, and a quota of " + quota.memoryBytes() + " bytes";
    }
}
