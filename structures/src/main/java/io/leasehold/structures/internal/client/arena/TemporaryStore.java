package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import java.util.function.Supplier;

/// Keeps an arena in session memory, which the nodes free when the client dies.
public final class TemporaryStore implements Store<Store.Leasable> {
    private final ArenaSessions nodes;

    public TemporaryStore(ArenaSessions nodes) {
        this.nodes = nodes;
    }

    @Override
    public Checkpoint load() {
        return Checkpoint.EMPTY;
    }

    @Override
    public Leasable open(Checkpoint.Part part) {
        throw new IllegalStateException("a temporary arena starts without regions");
    }

    @Override
    public Leasable create() {
        return nodes.anywhere(node -> {
            Session at = nodes.at(node);
            return new SessionMemory(nodes, at, at.allocate(Pages.REGION_BYTES));
        });
    }

    /// It stays with the session that allocated it: for a successor, the address would mean other memory.
    private record SessionMemory(ArenaSessions nodes, Session session, RemoteAddress address) implements Leasable {
        @Override
        public int node() {
            return address.node();
        }

        @Override
        public long id() {
            return address.offset();
        }

        @Override
        public Grant acquire() {
            if (!session.isOpen()) {
                throw nodes.lose(() -> LeaseExpiredException.of("the session at node " + node()
                        + " has ended, and the temporary arena's memory there is lost", null));
            }
            Lease lease = session.acquireWrite(address, Pages.REGION_BYTES, ArenaSessions.term(session));
            return new Grant(session, lease);
        }

        @Override
        public void free() {
            if (session.isOpen()) {
                session.free(address);
            }
        }
    }

    @Override
    public Transfers<Leasable> transfers() {
        return new LeasedTransfers();
    }

    @Override
    public boolean outlivesHandle() {
        return false;
    }

    @Override
    public void commit(Supplier<Checkpoint> state) {
    }

    @Override
    public void close() {
    }
}
