package io.leasehold.lease.internal.node;

import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.fabric.NodeFabric;
import io.leasehold.lease.internal.node.grant.LeaseRegister;
import io.leasehold.lease.internal.node.grant.LeaseShard;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.memory.Claim;
import io.leasehold.lease.internal.node.memory.EndedLease;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/// The server threads of a node, as its control thread sees them.
///
/// The control thread works while it excludes all of them. A server thread can therefore read sessions, allocations and heaps under its
/// own lock alone. Any thread may call [#of(UUID)].
final class Servers {
    private final List<Server> all;
    private final MemoryDesk memory;
    private final AtomicInteger leases = new AtomicInteger();
    private final Map<UUID, Server> bySession = new ConcurrentHashMap<>();
    private final AtomicInteger next = new AtomicInteger();
    private final List<EndedLease> ended = new ArrayList<>();

    Servers(NodeOptions options, NodeFabric fabric, MemoryDesk memory, LeaseRules rules, ControlLoop control) {
        this.memory = memory;
        all = fabric.parts().stream()
                .map(part -> new Server(options, part, fabric.parts().size(), leases, rules, control, this::settleEnds)).toList();
    }

    List<Server> all() {
        return all;
    }

    Stream<LeaseShard> partitions() {
        return all.stream().map(server -> server.partition);
    }

    /// The server of a session. They take new sessions in turns.
    Server of(UUID session) {
        Server known = bySession.get(session);
        return known != null ? known : all.get(Math.floorMod(next.getAndIncrement(), all.size()));
    }

    Server of(LeaseShard partition) {
        return all.get(partition.device.thread());
    }

    void add(NodeSession session) {
        bySession.put(session.id, of(session.partition));
    }

    void remove(NodeSession session) {
        bySession.remove(session.id);
        session.partition.leases.dropSpares();
        session.partition.demands.dropSpares();
    }

    /// Leases that have begun and not ended.
    int leases() {
        return leases.get();
    }

    int lockedRanges() {
        return partitions().mapToInt(partition -> partition.leases.lockedRanges()).sum();
    }

    int keysInUse() {
        return partitions().mapToInt(partition -> partition.device.backing().inUse()).sum();
    }

    /// Waits for each server thread to end its turn, and takes over what they have left.
    void exclude() {
        all.forEach(Server::exclude);
        settleEnds();
    }

    void admit() {
        all.forEach(Server::admit);
    }

    private void settleEnds() {
        for (Server server : all) {
            ended.addAll(server.ended);
            server.ended.clear();
        }
        memory.leasesEnded(ended);
        ended.clear();
    }

    /// Runs commits until nothing is queued. A lease that ends in one shard may unblock a lease in another.
    void commit() {
        boolean hasWorked;
        do {
            hasWorked = false;
            for (Server server : all) {
                hasWorked |= server.partition.leases.hasWork();
                server.partition.commit.run();
            }
        } while (hasWorked);
    }

    /// Ends leases now, without their holders knowing.
    void revoke(Collection<? extends Claim> claims) {
        claims.forEach(LeaseRegister::revoke);
        commit();
    }

    /// Stops extending the `UNCHECKED` leases among `claims`.
    void letExpire(Collection<Claim> claims) {
        claims.forEach(LeaseRegister::letExpire);
        commit();
    }
}
