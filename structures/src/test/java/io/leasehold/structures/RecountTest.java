package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.HeapSweep;
import io.leasehold.lease.HeapWriter;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.EnumSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The size of a map after a client has ended between a slot and its counter.
@Timeout(120)
@Tag("system")
final class RecountTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final int ENTRIES = 500;

    private static RemoteHashMap<Integer, Integer> open(Session session, AccessPath path) {
        return Leasehold.on(session).map("map", Codec.INT, Codec.INT).unpartitioned()
                .options(MapOptions.defaults().withGroupsPerSubtable(8)).path(path).open();
    }

    /// Leaves the counters as a client does whose CAS has failed, or whose FAA was never made, and then ends its session.
    private static void miscountAndDie(TestCluster cluster, long change, int... counters) {
        Session session = cluster.session(Clusters.WRITER);
        RemoteHeap heap = session.openHeap("map");
        heap.writer(() -> { }).register();
        Duration term = Duration.ofSeconds(2);
        try (Lease lease = heap.leaseChunk(heap.root(), EnumSet.of(AccessRight.READ, AccessRight.ATOMIC), term, term)) {
            for (int counter : counters) {
                long _ = lease.fetchAndAdd(MapRoot.counterAddress(heap.root().offset(), counter) - lease.address().offset(), change);
            }
        }
        session.close();
    }

    private static void awaitSweepAfter(TestCluster cluster, Runnable cause) {
        RemoteHeap heap = cluster.session(Clusters.WRITER).openHeap("map");
        AtomicBoolean isRecalled = new AtomicBoolean();
        try (HeapWriter witness = heap.writer(() -> isRecalled.set(true))) {
            witness.register();
            cause.run();
            Await.until(LONG, "the sweep to begin", isRecalled::get);
        }
        Await.until(LONG, "the sweep to end", () -> {
            try (HeapSweep next = heap.sweep(false)) {
                next.skip();
                return true;
            } catch (LeaseConflictException _) {
                return false;
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 1, AUTOMATIC", "3, -2, ONE_SIDED"})
    void theSizeBecomesRightByItself(int nodes, long change, AccessPath path) {
        try (TestCluster cluster = Clusters.start(nodes, Link.TCP); var map = open(cluster.session(Clusters.WRITER), path)) {
            IntStream.range(0, ENTRIES).forEach(key -> map.set(key, key));
            miscountAndDie(cluster, change, 3);
            assertThat((long) map.size()).isIn(ENTRIES + change, (long) ENTRIES);
            Await.until(LONG, "the recount, beside updates", () -> {
                map.set(0, 0);
                return map.size() == ENTRIES;
            });
        }
    }

    /// Each counter is one too great, so only that of the busy key may stay wrong while the key comes and goes.
    @ParameterizedTest
    @CsvSource({"1, CALLS", "3, ONE_SIDED"})
    void aKeyThatComesAndGoesHoldsUpOnlyItsOwnCounter(int nodes, AccessPath path) throws Exception {
        try (TestCluster cluster = Clusters.start(nodes, Link.TCP); var map = open(cluster.session(Clusters.WRITER), path);
                ExecutorService threads = Executors.newCachedThreadPool()) {
            IntStream.range(0, ENTRIES).forEach(key -> map.set(key, key));
            AtomicBoolean isBusy = new AtomicBoolean(true);
            AtomicInteger latest = new AtomicInteger(Integer.MAX_VALUE);
            miscountAndDie(cluster, 1, IntStream.range(0, MapRoot.COUNTERS).toArray());
            Future<?> churn = threads.submit(() -> {
                for (int turn = 0; isBusy.get(); turn++) {
                    if (turn % 2 == 0) {
                        map.set(-1, turn);
                    } else {
                        map.remove(-1);
                    }
                    latest.set(map.size() - (turn + 1) % 2);
                    assertThat(latest.get()).as("the size without the busy key").isGreaterThanOrEqualTo(ENTRIES);
                }
            });
            try {
                Await.until(LONG, "the recount of the other counters", () -> churn.isDone() || latest.get() <= ENTRIES + 1);
            } finally {
                isBusy.set(false);
            }
            churn.get();
            map.remove(-1);
            Await.until(LONG, "the recount of the last counter", () -> map.size() == ENTRIES);
        }
    }

    @Test
    void aBusyMapIsRecountedOnceItIsQuiet_alsoIfItsSweeperHasClosed() throws Exception {
        try (TestCluster cluster = Clusters.start(1, Link.TCP); ExecutorService threads = Executors.newCachedThreadPool()) {
            AtomicBoolean isBusy = new AtomicBoolean(true);
            int entries;
            try (var first = open(cluster.session(Clusters.WRITER), AccessPath.AUTOMATIC)) {
                IntStream.range(0, 10 * ENTRIES).forEach(key -> first.set(key, key));
                Future<Integer> inserted = threads.submit(() -> {
                    int key = 10 * ENTRIES;
                    for (; isBusy.get(); key++) {
                        first.set(key, key);
                    }
                    return key;
                });
                try {
                    awaitSweepAfter(cluster, () -> miscountAndDie(cluster, 1, 3));
                    int swept = first.size();
                    Await.until(LONG, "further insertions", () -> first.size() > swept + 10 * ENTRIES);
                } finally {
                    isBusy.set(false);
                }
                entries = inserted.get();
            }
            try (var heir = open(cluster.session(Clusters.WRITER), AccessPath.AUTOMATIC)) {
                Await.until(LONG, "the recount", () -> heir.size() == entries);
            }
        }
    }
}
