package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.Lease;
import io.leasehold.lease.Session;
import java.util.function.Supplier;

/// Provides an arena's regions, and keeps what outlives its handle. Not thread-safe.
public interface Store<M extends Store.Memory> extends AutoCloseable {
    /// The memory of one region at a node.
    interface Memory {
        int node();

        long id();

        void free();
    }

    /// Memory that the client reaches one-sidedly.
    interface Leasable extends Memory {
        /// Acquires an exclusive lease on all of it, in one attempt.
        Grant acquire();
    }

    /// A lease, and the session whose batches can use it.
    record Grant(Session session, Lease lease) {
    }

    /// The state that the arena was left in.
    Checkpoint load();

    /// Finds a region of that state. Several threads may do so at once.
    M open(Checkpoint.Part part);

    /// Allocates a region, in one attempt.
    M create();

    /// Makes the way to the pages of its regions.
    Transfers<M> transfers();

    /// Whether a later opener can see what is flushed.
    boolean outlivesHandle();

    /// Records the state for a later opener, after all dirty pages have been written.
    void commit(Supplier<Checkpoint> state);

    /// Tries to hold room for the next commit, without which a program could not even give memory back to a full node.
    default void keepReserve() {
    }

    @Override
    void close();
}
