package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.Quota;
import java.util.concurrent.atomic.AtomicInteger;

/// What is charged to one principal. Server threads count its leases, engines read its quota, and only the control thread uses the rest.
public final class Account {
    /// A small quota still allows so many names.
    private static final int NAMES_MIN = 64;

    private final String principal;
    private volatile Quota quota;
    private long usedBytes;
    private int names;
    /// Held or asked for.
    private final AtomicInteger leases = new AtomicInteger();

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

    /// Whether its quota has room for so many more leases.
    public boolean mayAddLeases(int count) {
        return (long) leases.get() + count <= quota.leases();
    }

    /// Charges so many leases, unless that would exceed its quota.
    public boolean tryAddLeases(int count) {
        int held;
        do {
            held = leases.get();
            if ((long) held + count > quota.leases()) {
                return false;
            }
        } while (!leases.compareAndSet(held, held + count));
        return true;
    }

    /// Changes the number of its leases, whatever its quota is.
    public void addLeases(int change) {
        leases.addAndGet(change);
    }

    public String describeLeaseLimit() {
        return "'" + principal + "' has reached its quota of " + quota.leases() + " leases";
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
