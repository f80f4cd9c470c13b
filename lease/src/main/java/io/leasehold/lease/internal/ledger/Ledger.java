package io.leasehold.lease.internal.ledger;

import io.leasehold.lease.internal.names.ReservedNames;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What one node has charged to the [Budget] of its JVM, for what and for whom. Thread-safe.
public final class Ledger implements AutoCloseable {
    private final Budget budget;
    /// Those that are not empty.
    private final Set<Charge> charges = ConcurrentHashMap.newKeySet();
    private volatile @Nullable ReplicaReserve reserve;
    private volatile boolean isClosed;

    public Ledger(Budget budget) {
        this.budget = budget;
    }

    public Budget budget() {
        return budget;
    }

    /// Keeps room from now on for what the node's replicas have yet to load or receive.
    public void keep(ReplicaReserve kept) {
        reserve = kept;
    }

    /// How much more unreplicated structures may store.
    long unreplicatedRoom() {
        ReplicaReserve kept = reserve;
        return budget.storedRoom() - (kept == null ? 0 : kept.lackingBytes());
    }

    /// A new account without a quota.
    ///
    /// @param principal empty also for replicas, whose log does not say who has written them
    public Payer payer(String principal) {
        // The name of the applier is its secret.
        return new Payer(this, principal.startsWith(ReservedNames.APPLIER_PREFIX) ? "" : principal);
    }

    /// Returns false if the ledger is closed.
    boolean add(Charge charge) {
        charges.add(charge);
        return !isClosed || !charges.remove(charge);
    }

    void remove(Charge charge) {
        charges.remove(charge);
    }

    /// The most that any one holder has for a purpose.
    public long largestBytes(Purpose purpose) {
        return charges.stream().filter(charge -> charge.purpose == purpose).mapToLong(Charge::bytes).max().orElse(0);
    }

    public HeapReport report() {
        Map<HeapReport.Item, Long> sums = charges.stream().collect(Collectors.groupingBy(
                charge -> new HeapReport.Item(charge.purpose.label(), charge.payer.principal(), charge.structure, 0),
                Collectors.summingLong(Charge::bytes)));
        List<HeapReport.Item> items = sums.entrySet().stream().map(sum -> sum.getKey().withBytes(sum.getValue()))
                .sorted(Comparator.comparingLong(HeapReport.Item::bytes).reversed()).toList();
        return new HeapReport(budget.heapBytes(), budget.storedRoom(),
                items.stream().collect(Collectors.groupingBy(HeapReport.Item::purpose, TreeMap::new,
                        Collectors.summingLong(HeapReport.Item::bytes))), items);
    }

    /// Gives everything back to the budget, and takes no further charge.
    @Override
    public void close() {
        isClosed = true;
        charges.forEach(Charge::close);
    }
}
