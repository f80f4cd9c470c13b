package io.leasehold.lease.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.lease.UpgradeConflictException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ArbitrarySupplier;
import net.jqwik.api.Combinators;

/// P6, at the same time: holders that wait for one another never hold conflicting leases that share a byte.
///
/// Each thread of a crowd acquires with patience and then enters its range in a table that has a counter for each byte: readers
/// are counted up, a writer finds zero and leaves -1. The entries lie within the lease's life as the library sees it: after the
/// grant, before the lease is closed. A reader that upgrades finds itself alone, or is refused at once; a deadlock would time out.
final class Crowd implements LeaseProperty<List<List<Crowd.Visit>>> {
    private static final int ARENA_BYTES = 64;
    private static final int WRITER = -1;

    private final LeaseCluster cluster;
    private final List<Session> sessions = new ArrayList<>();
    private final RemoteAddress arena;

    /// One lease, held for a moment.
    ///
    /// @param upgrades whether a reader tries to become a writer
    record Visit(boolean writes, int offset, int lengthBytes, boolean upgrades) {
    }

    /// What each thread of a crowd of 2 to 4 does.
    static final class Visits implements ArbitrarySupplier<List<List<Visit>>> {
        @Override
        public Arbitrary<List<List<Visit>>> get() {
            return Combinators.combine(Arbitraries.of(true, false), Arbitraries.integers().between(0, ARENA_BYTES / 2 - 1),
                    Arbitraries.integers().between(1, ARENA_BYTES / 2), Arbitraries.of(true, false)).as(Visit::new)
                    .list().ofMinSize(1).ofMaxSize(6).list().ofMinSize(2).ofMaxSize(4);
        }
    }

    Crowd(Setting setting) {
        cluster = LeaseCluster.start(setting);
        // Two threads of the largest crowd share a session.
        for (int i = 0; i < 3; i++) {
            sessions.add(cluster.session());
        }
        arena = sessions.getFirst().openOrCreate("arena", ARENA_BYTES).address();
        sessions.forEach(session -> session.open("arena"));
    }

    @Override
    public void check(List<List<Visit>> crowd) throws Exception {
        AtomicIntegerArray table = new AtomicIntegerArray(ARENA_BYTES);
        List<Future<?>> threads = new ArrayList<>();
        for (int i = 0; i < crowd.size(); i++) {
            Session session = sessions.get(i % sessions.size());
            List<Visit> visits = crowd.get(i);
            threads.add(cluster.threads().submit(() -> visits.forEach(visit -> visit(session, visit, table))));
        }
        for (Future<?> thread : threads) {
            try {
                thread.get(2 * BareClient.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                throw new AssertionError(e.getCause().getMessage(), e.getCause());
            }
        }
    }

    private void visit(Session session, Visit visit, AtomicIntegerArray table) {
        LeaseRequest request = LeaseRequest.of(arena.plus(visit.offset), visit.lengthBytes, Set.of(AccessRight.READ),
                cluster.onTheWay(visit.writes ? LeaseMode.EXCLUSIVE : LeaseMode.SHARED), Duration.ofMinutes(1))
                .withPatience(BareClient.PATIENCE.dividedBy(2));
        try (Lease lease = session.acquire(request)) {
            for (int at = visit.offset; at < visit.offset + visit.lengthBytes; at++) {
                int before = visit.writes ? table.compareAndExchange(at, 0, WRITER) : table.getAndIncrement(at);
                assertThat(before).as("others at byte %d when %s was granted: readers, or -1 for a writer", at, visit)
                        .isBetween(0, visit.writes ? 0 : Integer.MAX_VALUE);
            }
            Thread.yield();
            if (visit.upgrades && !visit.writes) {
                upgrade(lease, visit, table);
            }
            for (int at = visit.offset; at < visit.offset + visit.lengthBytes; at++) {
                int before = visit.writes ? table.getAndIncrement(at) : table.getAndDecrement(at);
                assertThat(before).as("what %s left at byte %d", visit, at).isBetween(visit.writes ? WRITER : 1,
                        visit.writes ? WRITER : Integer.MAX_VALUE);
            }
        }
    }

    private void upgrade(Lease shared, Visit visit, AtomicIntegerArray table) {
        try (Lease _ = shared.upgrade(shared.rights(), cluster.onTheWay(LeaseMode.EXCLUSIVE), Duration.ofMinutes(1),
                BareClient.PATIENCE.dividedBy(2))) {
            for (int at = visit.offset; at < visit.offset + visit.lengthBytes; at++) {
                assertThat(table.compareAndExchange(at, 1, WRITER)).as("readers at byte %d when %s was upgraded", at, visit).isOne();
            }
            Thread.yield();
            for (int at = visit.offset; at < visit.offset + visit.lengthBytes; at++) {
                assertThat(table.getAndSet(at, 1)).as("what the upgrade of %s left at byte %d", visit, at).isEqualTo(WRITER);
            }
        } catch (UpgradeConflictException _) {
            assertThat(shared.isLive()).as("the lease of the second upgrader").isTrue();
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
