package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.Batch;
import io.leasehold.lease.Lease;
import io.leasehold.lease.Session;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;

/// Moves pages one-sidedly. A region is leased when it is used, and again when that lease has lapsed, so an idle one costs no traffic.
final class LeasedTransfers implements Transfers<Store.Leasable> {
    /// A lease is replaced in the last tenth of its term, since a request that arrives too late costs a queue pair.
    private static final int MARGIN_PARTS = 10;

    private final IdentityHashMap<Store.Leasable, Held> held = new IdentityHashMap<>();

    private record Held(Session session, Lease lease, Duration margin) {
    }

    private record Posted(Batch batch) implements Reading {
        @Override
        public void await() {
            batch.await();
        }

        @Override
        public MemorySegment data() {
            return batch.data(0);
        }

        @Override
        public void close() {
            batch.close();
        }
    }

    private Held hold(Store.Leasable memory) {
        Held known = held.get(memory);
        if (known == null || !known.session.isOpen() || known.lease.remaining().compareTo(known.margin) <= 0) {
            relinquish(memory);
            Store.Grant grant = memory.acquire();
            known = new Held(grant.session(), grant.lease(), ArenaSessions.term(grant.session()).dividedBy(MARGIN_PARTS));
            held.put(memory, known);
        }
        return known;
    }

    @Override
    public Reading post(Store.Leasable memory, int firstPage, int count) {
        Held region = hold(memory);
        Batch batch = region.session.batch();
        try {
            batch.read(region.lease, Pages.bytes(firstPage), count * Pages.BYTES);
            batch.post();
            return new Posted(batch);
        } catch (RuntimeException e) {
            batch.close();
            throw e;
        }
    }

    /// It takes one round trip for each node.
    @Override
    public void write(List<Write<Store.Leasable>> writes) {
        // ArenaSessions returns one object for each session.
        IdentityHashMap<Session, Batch> batches = new IdentityHashMap<>();
        try {
            for (Write<Store.Leasable> write : writes) {
                Held region = hold(write.memory());
                batches.computeIfAbsent(region.session, Session::batch).write(region.lease, Pages.bytes(write.firstPage()), write.data());
            }
            batches.values().forEach(Batch::execute);
        } finally {
            batches.values().forEach(Batch::close);
        }
    }

    @Override
    public void relinquish(Store.Leasable memory) {
        Held region = held.remove(memory);
        if (region != null) {
            region.lease.relinquishNow();
        }
    }
}
