package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.Quota;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Ledger;
import io.leasehold.lease.internal.ledger.Payer;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// What is charged to one principal. Server threads count its leases, engines read its quota, and only the control thread uses the rest.
public final class Account {
    /// A small quota still allows so many names.
    private static final int NAMES_MIN = 64;
    private static final int NODE_CLAIMS = 1 << 16;
    // What the node's records take of the Java heap. A chunk also has a bit for each granule.
    private static final long NAME_BYTES = 1 << 10;
    private static final long HEAP_BYTES = 2 << 10;
    private static final int BITMAP_PART = NodeMemory.GRANULE_BYTES * Byte.SIZE;

    private final String principal;
    private final Payer payer;
    private final Charge bookkeeping;
    private final Charge sessions;
    private volatile Quota quota;
    private long usedBytes;
    private int names;
    /// Held or asked for.
    private final AtomicInteger leases = new AtomicInteger();

    public Account(String principal, Quota quota, Ledger ledger) {
        this.principal = principal;
        this.quota = quota;
        payer = ledger.payer(principal);
        payer.setQuota(quota.memoryBytes());
        bookkeeping = payer.charge(Purpose.BOOKKEEPING, "");
        sessions = payer.charge(Purpose.SESSIONS, "");
    }

    /// Its part of the Java heap. Any thread may use it.
    public Payer payer() {
        return payer;
    }

    /// What its sessions take of the Java heap.
    public Charge sessions() {
        return sessions;
    }

    /// Whether the Java heap has room for another name or allocation. A replica has to take what its log has admitted.
    public boolean hasBookkeepingRoom() {
        return payer.budget().bookkeepingRoom() >= NAME_BYTES || isOfReplicas();
    }

    public boolean isOfReplicas() {
        return principal.startsWith(ReservedNames.APPLIER_PREFIX);
    }

    public Quota quota() {
        return quota;
    }

    /// The principal keeps what it holds beyond a smaller quota.
    public void setQuota(Quota changed) {
        quota = changed;
        payer.setQuota(changed.memoryBytes());
    }

    /// How much more it may allocate.
    public long roomBytes() {
        return Math.max(0, quota.memoryBytes() - usedBytes);
    }

    /// Whether the principal may create another name. Its share of the node's names is limited to its quota's share of the node's memory,
    /// since small allocations could otherwise take all names.
    public boolean mayAddName(long nodeBytes, int nodeNames) {
        return names < namesMax(nodeBytes, nodeNames);
    }

    private long namesMax(long nodeBytes, int nodeNames) {
        return Math.max(NAMES_MIN, (long) Math.ceil((double) quota.memoryBytes() / nodeBytes * nodeNames));
    }

    /// The usage of each quota that it has.
    ///
    /// @param cachedBytes what its caches would give up
    public List<LimitUsage> limits(int sessionCount, long cachedBytes, long nodeBytes, int nodeNames) {
        List<LimitUsage> all = new ArrayList<>();
        if (quota.memoryBytes() != Quota.UNLIMITED.memoryBytes()) {
            all.add(new LimitUsage(Limit.QUOTA_MEMORY, principal, usedBytes - cachedBytes, quota.memoryBytes()));
            all.add(new LimitUsage(Limit.QUOTA_JAVA_HEAP, principal, payer.storedBytes(), quota.memoryBytes()));
            all.add(new LimitUsage(Limit.QUOTA_NAMES, principal, names, namesMax(nodeBytes, nodeNames)));
        }
        if (quota.sessions() != Quota.UNLIMITED.sessions()) {
            all.add(new LimitUsage(Limit.QUOTA_SESSIONS, principal, sessionCount, quota.sessions()));
        }
        if (quota.leases() != Quota.UNLIMITED.leases()) {
            all.add(new LimitUsage(Limit.QUOTA_LEASES, principal, leases.get(), quota.leases()));
        }
        return all;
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

    /// How many holders and waiters of locks it may have now. Each counts as a lease, and they have the share that names have.
    public long claimsMax(long nodeBytes) {
        return mayAddLeases(1) && hasBookkeepingRoom() ? namesMax(nodeBytes, NODE_CLAIMS) : 0;
    }

    /// Any thread may call it.
    public void addClaims(int change) {
        addLeases(change);
        bookkeeping.add(change * NAME_BYTES);
    }

    public String describeLeaseLimit() {
        return "'" + principal + "' has reached its quota of " + quota.leases() + " leases";
    }

    /// @param sign 1 when it is allocated, and -1 when it is freed
    void charge(Allocation allocation, int sign) {
        usedBytes += sign * allocation.reservedBytes();
        boolean isName = allocation.use() instanceof Allocation.Use.Named || allocation.use() instanceof Allocation.Use.HeapRoot;
        names += isName ? sign : 0;
        bookkeeping.add(sign * switch (allocation.use()) {
            case Allocation.Use.HeapRoot _ -> HEAP_BYTES;
            case Allocation.Use.HeapChunk _ -> NAME_BYTES + allocation.reservedBytes() / BITMAP_PART;
            case Allocation.Use.Named _ -> NAME_BYTES;
            case Allocation.Use.OfSession _ -> NAME_BYTES / 2;
        });
    }

    /// Says how much of its quota is in use.
    public String describe() {
        return "'" + principal + "' has " + usedBytes + " bytes in " + names + " names, and a quota of " + quota.memoryBytes() + " bytes";
    }
}
