package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeCounts;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A handle that calls pays nothing for a rest, and keeps nothing alive through it.
@Timeout(120)
@Tag("system")
final class RestingHandlesTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final MapOptions OPTIONS = MapOptions.defaults().withJanitorPause(Duration.ZERO);

    @AutoClose
    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(32 << 20));
    @AutoClose
    private final Leasehold client = connect();

    private Leasehold connect() {
        return Leasehold.builder().nodes(node.address().toString())
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP))).connect();
    }

    @Test
    void aWriteAfterARestTakesOneRoundTrip() {
        var map = client.map("map", Codec.INT, Codec.INT).options(OPTIONS).open();
        var cache = client.cache("cache", Codec.INT, Codec.INT).open();
        var queue = client.queue("queue", Codec.INT).open();
        var counter = client.counter("counter").open();
        List<Runnable> writes = List.of(() -> map.set(1, 1), () -> cache.set(1, 1), () -> queue.add(1), counter::incrementAndGet);
        writes.forEach(Runnable::run);
        try (Leasehold other = connect()) {
            other.map("other", Codec.INT, Codec.INT).options(OPTIONS).path(AccessPath.ONE_SIDED).open().set(1, 1);
            Await.until(LONG, "a one-sided handle has rested long enough to let go", () -> node.counts().leases() == 0);
        }

        List<Long> trips = writes.stream().map(this::roundTrips).toList();

        assertThat(trips).as("all but one that a heartbeat or a janitor may meet").filteredOn(count -> count != 1).hasSizeLessThan(2);
    }

    private long roundTrips(Runnable operation) {
        long before = client.session().roundTrips();
        operation.run();
        return client.session().roundTrips() - before;
    }

    @Test
    void aMapGivesMemoryBackWhileItsHandleRests() {
        var map = client.map("map", Codec.INT, Codec.BYTES).options(OPTIONS).open();
        List<Integer> keys = IntStream.range(0, 8000).boxed().toList();
        map.putAll(Maps.toMap(keys, _ -> new byte[1000]));
        long fullBytes = node.counts().heapBytes();

        map.removeAll(keys.stream().filter(key -> key % 50 != 0).toList());

        Await.until(LONG, "the heap has been compacted", () -> node.counts().heapBytes() < fullBytes / 3);
        assertThat(map.scan()).hasSize(160);
    }

    @Test
    void nothingKeepsADroppedHandleAlive() {
        Codec<Integer> codec = Codec.of("int", (value, out) -> out.putInt(value), in -> in.getInt());
        WeakReference<Codec<Integer>> probe = new WeakReference<>(codec);
        RemoteHashMap.open(client.session(), "map", Codec.INT, codec).set(1, 1);
        codec = null;

        Await.until(LONG, "its codec has been collected", () -> {
            System.gc();
            return probe.get() == null;
        });
    }

    @Test
    void aDroppedHandleLetsTheSessionsOfAClusterGoIdle() {
        try (TestCluster cluster = Clusters.start(3, Link.TCP)) {
            cluster.view().setIdleTimeout(Duration.ofMillis(10));
            Session session = cluster.session(Clusters.WRITER);
            RemoteHashMap.open(session, "map", Codec.INT, Codec.INT).putAll(Maps.toMap(IntStream.range(0, 200).boxed().toList(), _ -> 1));

            Await.until(LONG, "no node has a session", () -> {
                System.gc();
                return cluster.sum(NodeCounts::sessions) == 0;
            });
        }
    }
}
