package io.leasehold.structures;

import static io.leasehold.structures.AccessPath.CALLS;
import static io.leasehold.structures.AccessPath.ONE_SIDED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.testkit.Await;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// An update whose function is slower than any rival, as that of a distant client is.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class SlowUpdatesTest {
    private static final String KEY = "hot";
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    /// The slow function ends after this time if no rival has written.
    private static final Duration SILENCE = Duration.ofMillis(100);
    private static final int SLOW_UPDATES = 2;

    @TempDir
    private Path root;

    /// Applies a function to one number, and returns the result.
    private interface Cell {
        long update(LongUnaryOperator function);
    }

    private static Cell open(Leasehold client, String kind, AccessPath path) {
        if (kind.equals("counter")) {
            return client.counter(kind).path(path).timeout(TIMEOUT).open()::updateAndGet;
        }
        return cellOf(switch (kind) {
            case "map" -> client.map(kind, Codec.UTF_8, Codec.LONG).path(path).timeout(TIMEOUT).open();
            case "unpartitioned" -> client.map(kind, Codec.UTF_8, Codec.LONG).unpartitioned().path(path).timeout(TIMEOUT).open();
            case "cache" -> client.cache(kind, Codec.UTF_8, Codec.LONG).maximumSize(10).timeout(TIMEOUT).open().asMap();
            default -> client.sortedMap(kind, KeyOrder.STRING, Codec.LONG).timeout(TIMEOUT).open();
        });
    }

    private static Cell openReplicated(Leasehold client, String kind) {
        return switch (kind) {
            case "counter" -> client.counter(kind).replicas(1).timeout(TIMEOUT).open()::updateAndGet;
            case "map" -> cellOf(client.map(kind, Codec.UTF_8, Codec.LONG).replicas(1).timeout(TIMEOUT).open());
            default -> cellOf(client.sortedMap(kind, KeyOrder.STRING, Codec.LONG).replicas(1).timeout(TIMEOUT).open());
        };
    }

    private static Cell cellOf(Map<String, Long> map) {
        return cellOf(map, KEY);
    }

    private static Cell cellOf(Map<String, Long> map, String key) {
        return function -> map.compute(key, (_, count) -> function.applyAsLong(count == null ? 0 : count));
    }

    private static void assertSlowGetsThrough(Cell slow, Cell... rivals) {
        AtomicLong writes = new AtomicLong();
        Semaphore written = new Semaphore(0);
        AtomicBoolean isOver = new AtomicBoolean();
        List<CompletableFuture<Void>> running = Stream.of(rivals).map(rival -> CompletableFuture.runAsync(() -> {
            while (!isOver.get()) {
                rival.update(count -> count + 1);
                writes.incrementAndGet();
                written.release();
            }
        }, Thread.ofPlatform()::start)).toList();
        try {
            for (int i = 0; i < SLOW_UPDATES; i++) {
                long before = writes.get();
                Await.until(TestCluster.LONG, "the rivals write", () -> writes.get() > before + rivals.length);
                slow.update(count -> {
                    // Each rival may have yet to count a write from before the read.
                    written.drainPermits();
                    boolean _ = Uninterruptibles.tryAcquireUninterruptibly(written, rivals.length + 1, SILENCE);
                    return count + 1;
                });
            }
        } finally {
            isOver.set(true);
            running.forEach(CompletableFuture::join);
        }
        assertThat(slow.update(count -> count)).isEqualTo(writes.get() + SLOW_UPDATES);
    }

    static Stream<Arguments> paths() {
        return Stream.concat(Stream.of(Arguments.of("cache", CALLS, CALLS), Arguments.of("sorted", CALLS, CALLS)),
                Stream.of("map", "counter").flatMap(kind -> Stream.of(CALLS, ONE_SIDED)
                        .flatMap(slow -> Stream.of(CALLS, ONE_SIDED).map(quick -> Arguments.of(kind, slow, quick)))));
    }

    @ParameterizedTest
    @MethodSource("paths")
    void itGetsATurnAmongQuickClients(String kind, AccessPath slow, AccessPath quick) {
        try (TestCluster cluster = TestCluster.inMemory(1).over(Link.TCP).startAll()) {
            assertSlowGetsThrough(open(cluster.connect(), kind, slow), open(cluster.connect(), kind, quick),
                    open(cluster.connect(), kind, quick));
        }
    }

    @ParameterizedTest
    @CsvSource({"unpartitioned,ONE_SIDED,ONE_SIDED", "map,ONE_SIDED,CALLS", "map,CALLS,ONE_SIDED", "counter,ONE_SIDED,CALLS",
            "counter,CALLS,ONE_SIDED"})
    void itGetsATurnInACluster(String kind, AccessPath slow, AccessPath quick) {
        try (TestCluster cluster = TestCluster.inMemory(3).over(Link.TCP).startAll()) {
            assertSlowGetsThrough(open(cluster.connect(), kind, slow), open(cluster.connect(), kind, quick),
                    open(cluster.connect(), kind, quick));
        }
    }

    /// The root's node may be down while a write of the key can go on.
    @Test
    void itGetsATurnOnTheNodeOfItsKey() {
        try (TestCluster cluster = TestCluster.inMemory(3).over(Link.TCP).startAll()) {
            List<Leasehold> clients = Stream.generate(cluster::connect).limit(3).toList();
            List<RemoteHashMap<String, Long>> maps = clients.stream().map(client -> client.map("spread", Codec.UTF_8, Codec.LONG)
                    .unpartitioned().expectedSize(100_000).path(ONE_SIDED).timeout(TIMEOUT).open()).toList();
            Session session = clients.getFirst().session();
            RemoteHeap heap = session.openHeap("spread");
            int home = heap.root().node();
            String key = IntStream.range(0, 64).mapToObj(i -> KEY + i).filter(one -> {
                maps.getFirst().put(one, 0L);
                long before = session.on(home).roundTrips();
                maps.getFirst().put(one, 0L);
                return session.on(home).roundTrips() == before;
            }).findFirst().orElseThrow();
            Cell slow = function -> cellOf(maps.getFirst(), key).update(count -> {
                assertThat(turnWordIn(heap)).isZero();
                return function.applyAsLong(count);
            });
            assertSlowGetsThrough(slow, cellOf(maps.get(1), key), cellOf(maps.get(2), key));
        }
    }

    private static long turnWordIn(RemoteHeap heap) {
        try (Lease lease = heap.leaseChunk(heap.root(), Set.of(AccessRight.READ), TIMEOUT, TIMEOUT)) {
            long[] word = new long[1];
            lease.read(MapRoot.TURN_OFFSET, MemorySegment.ofArray(word));
            return word[0];
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"map", "counter", "sorted"})
    void itGetsATurnAtALeader(String kind) {
        try (TestCluster cluster = TestCluster.durable(root, 1).over(Link.TCP).startAll()) {
            assertSlowGetsThrough(openReplicated(cluster.connect(), kind), openReplicated(cluster.connect(), kind),
                    openReplicated(cluster.connect(), kind));
        }
    }

    /// All but the quickest keep losing, and each of those is a rival of the slower ones.
    @ParameterizedTest
    @EnumSource(names = {"CALLS", "ONE_SIDED"})
    void eachOfManySlowClientsGetsTurns(AccessPath path) {
        try (TestCluster cluster = TestCluster.inMemory(1).over(Link.TCP).startAll()) {
            List<Cell> cells = Stream.generate(() -> open(cluster.connect(), "map", path)).limit(8).toList();
            CountDownLatch unserved = new CountDownLatch(cells.size());
            List<CompletableFuture<Long>> updates = IntStream.range(0, cells.size()).mapToObj(i -> CompletableFuture.supplyAsync(() -> {
                long own = 0;
                while (unserved.getCount() > 0) {
                    cells.get(i).update(count -> {
                        boolean _ = Uninterruptibles.awaitUninterruptibly(unserved, Duration.ofMillis(10 + 5L * i));
                        return count + 1;
                    });
                    if (++own == SLOW_UPDATES) {
                        unserved.countDown();
                    }
                }
                return own;
            }, Thread.ofPlatform()::start).whenComplete((_, _) -> cells.forEach(_ -> unserved.countDown()))).toList();
            long all = updates.stream().mapToLong(CompletableFuture::join).sum();
            assertThat(cells.getFirst().update(count -> count)).isEqualTo(all);
        }
    }

    @Test
    void itGetsATurnAmongTheThreadsOfItsMap() {
        try (TestCluster cluster = TestCluster.inMemory(1).over(Link.TCP).startAll()) {
            Cell shared = open(cluster.connect(), "map", CALLS);
            assertSlowGetsThrough(shared, shared, shared);
        }
    }
}
