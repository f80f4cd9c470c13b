package io.leasehold.lease.internal.node;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.internal.ledger.HeapReport;
import io.leasehold.lease.internal.ledger.Ledger;
import io.leasehold.lease.internal.names.Clients;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.grant.Permissions;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.protocol.ClientsCodec;
import io.leasehold.lease.internal.protocol.HeapReportCodec;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Numbers the sessions of clients, so that an operator can list them and what they take, page by page. Only
/// the control thread uses it.
final class ClientIndex {
    private final Permissions permissions;
    private final Ledger ledger;
    private final LongSupplier clock;
    private final Map<NodeSession, Arrival> arrivals = new LinkedHashMap<>();
    private long lastNumber;
    private long callsOfEnded;

    private record Arrival(NodeSession session, long number, long nanos) {
        Clients.Client describe(long nowNanos) {
            return new Clients.Client(number, session.principal, nowNanos - nanos, session.leases.size(), session.calls.sum());
        }

        boolean leases(long offset) {
            return session.leases.sorted().stream().anyMatch(lease -> lease.offset() == offset);
        }
    }

    ClientIndex(Permissions permissions, Ledger ledger, LongSupplier clock) {
        this.ledger = ledger;
        this.permissions = permissions;
        this.clock = clock;
    }

    void add(NodeSession session) {
        if (!session.principal.equals(AccessPolicy.NODE_PRINCIPAL) && !session.principal.startsWith(ReservedNames.APPLIER_PREFIX)) {
            arrivals.put(session, new Arrival(session, ++lastNumber, clock.getAsLong()));
        }
    }

    void remove(NodeSession session) {
        if (arrivals.remove(session) != null) {
            callsOfEnded += session.calls.sum();
        }
    }

    /// The report names principals, and so needs the same right as [#page].
    HeapReport heapUse(NodeSession asker, int skipped) throws RefusedException {
        permissions.checkMayChange(asker, ReservedNames.CLIENTS.kind(), ReservedNames.CLIENTS.name());
        HeapReport all = ledger.report();
        return all.withItems(all.items().stream().skip(Math.max(0, skipped)).limit(HeapReportCodec.ITEMS_MAX).toList());
    }

    /// At a node that does not authenticate, knowing a principal is enough to act as it. So only an administrator may ask.
    Clients page(NodeSession asker, long after) throws RefusedException {
        permissions.checkMayChange(asker, ReservedNames.CLIENTS.kind(), ReservedNames.CLIENTS.name());
        long nowNanos = clock.getAsLong();
        return new Clients(callsOfEnded + arrivals.keySet().stream().mapToLong(session -> session.calls.sum()).sum(),
                arrivals.values().stream().filter(one -> one.number > after && !one.session.equals(asker)).limit(ClientsCodec.CLIENTS_MAX)
                        .map(one -> one.describe(nowNanos)).toList());
    }

    /// The client that holds a lock, if any. It needs the same right as [#page]. A waiter may have the first cell, but never the second.
    ///
    /// @param claimant the session of its holder in the machine of holds
    Clients holder(NodeSession asker, @Nullable Allocation lock, @Nullable NodeSession claimant) throws RefusedException {
        permissions.checkMayChange(asker, ReservedNames.CLIENTS.kind(), ReservedNames.CLIENTS.name());
        long nowNanos = clock.getAsLong();
        if (claimant != null) {
            Arrival arrival = arrivals.get(claimant);
            return new Clients(0, arrival == null ? List.of() : List.of(arrival.describe(nowNanos)));
        }
        return new Clients(0, lock == null ? List.of() : Stream.of(lock.offset() + LockCells.CELL_BYTES, lock.offset())
                .flatMap(cell -> arrivals.values().stream().filter(one -> one.leases(cell))).limit(1).map(one -> one.describe(nowNanos))
                .toList());
    }
}
