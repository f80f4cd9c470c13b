package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.NodeCounts;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Memory that holds no data goes back to the node, and serves any structure.
@Timeout(180)
@Tag("system")
final class MemoryReturnTest {
    private static final String SHAPES = "shapes";
    private static final Duration LONG = Duration.ofSeconds(90);
    private static final long MIB = 1 << 20;
    private static final int VALUE_BYTES = 4000;

    /// Each case waits several seconds for leases to lapse, so the quick tier runs only the cluster, which includes what one node does.
    static Stream<Arguments> shapes() {
        return Tier.of(Stream.of(Arguments.of(3, Link.TCP)), Clusters.shapes());
    }

    /// The nodes have 12 MiB together.
    private static TestCluster small(int nodes, Link link) {
        return Clusters.start(nodes, link, NodeOptions.ofMemory(12 * MIB / nodes));
    }

    private static RemoteHashMap<Integer, byte[]> map(Session session, String name) {
        return builder(session, name).open();
    }

    private static MapBuilder<Integer, byte[]> builder(Session session, String name) {
        return Leasehold.on(session).map(name, Codec.INT, Codec.BYTES).unpartitioned()
                .options(MapOptions.defaults().withGroupsPerSubtable(8).withTimeout(LONG));
    }

    private static byte[] value(int key) {
        byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(key).nextBytes(value);
        return value;
    }

    /// A full node refuses in time, so a program that expects memory soon tries again.
    private static void fill(RemoteHashMap<Integer, byte[]> map, int count) {
        for (int key = 0; key < count; key++) {
            int next = key;
            Await.until(LONG, "room for entry " + key, () -> fits(() -> map.set(next, value(next))));
        }
    }

    private static boolean fits(Runnable write) {
        try {
            write.run();
            return true;
        } catch (CapacityException _) {
            return false;
        }
    }

    @ParameterizedTest
    @MethodSource(SHAPES)
    void aClearedMapGivesItsMemoryBack_andAnIdleOneItsLeases(int nodes, Link link) {
        try (TestCluster deployment = small(nodes, link); var map = map(deployment.session(Clusters.WRITER), "map")) {
            fill(map, 2_000);
            map.clear();

            Await.until(LONG, "the memory and the leases",
                    () -> deployment.sum(NodeCounts::heapBytes) < MIB / 2 && deployment.sum(NodeCounts::leases) == 0);
            map.set(1, value(1));
            assertThat(map.get(1)).isEqualTo(value(1));
        }
    }

    @Test
    @Tag("long")
    void aListenerKeepsNoMemoryOfAClearedMap() {
        try (TestCluster deployment = small(1, Link.TCP); Leasehold client = Leasehold.on(deployment.session(Clusters.WRITER))) {
            var map = client.map("map", Codec.INT, Codec.BYTES).events().open();
            Subscription subscription = map.listen(_ -> { }, () -> { });
            fill(map, 2_000);
            map.clear();

            Await.until(LONG, "the memory and the leases",
                    () -> deployment.sum(NodeCounts::heapBytes) < MIB / 2 && deployment.sum(NodeCounts::leases) == 0);
            assertThat(subscription.isActive()).isTrue();
        }
    }

    @ParameterizedTest
    @MethodSource(SHAPES)
    void aSparseMapIsCompactedForAnother(int nodes, Link link) {
        try (TestCluster deployment = small(nodes, link); var sparse = map(deployment.session(Clusters.WRITER), "sparse");
                var other = map(deployment.session(Clusters.WRITER), "other")) {
            fill(sparse, 2_000);
            sparse.removeAll(IntStream.range(0, 2_000).filter(key -> key % 10 != 0).boxed().toList());

            fill(other, 2_000);

            assertThat(sparse).hasSize(200).allSatisfy((key, value) -> assertThat(value).isEqualTo(value(key)));
            assertThat(other).hasSize(2_000).allSatisfy((key, value) -> assertThat(value).isEqualTo(value(key)));
        }
    }

    @ParameterizedTest
    @MethodSource(SHAPES)
    void whatDeadWritersHeldIsReclaimed(int nodes, Link link) {
        try (TestCluster deployment = Clusters.start(nodes, link)) {
            // A writer that outlives another by a heartbeat may sweep for it.
            Await.until(LONG, "garbage of dead writers", () -> {
                writeAndDie(deployment);
                return deployment.sum(NodeCounts::heapBytes) > 2 * MIB;
            });
            Session heir = deployment.session(Clusters.WRITER);
            try (var map = map(heir, "map"); var queue = RemoteQueue.open(heir, "queue", Codec.BYTES)) {
                queue.add(value(7));

                // The element keeps its chunk of up to 512 KiB.
                Await.until(LONG, "the sweeps", () -> deployment.sum(NodeCounts::heapBytes) < MIB);

                assertThat(map).hasSize(16).allSatisfy((key, value) -> assertThat(value).isEqualTo(value(key)));
                assertThat(queue.poll()).isEqualTo(value(7));
            }
        }
    }

    /// Four sessions end together under their open handles, as when their process is killed. Only one-sided writers hold memory.
    private static void writeAndDie(TestCluster deployment) {
        List<Session> dying = Stream.generate(() -> deployment.session(Clusters.WRITER)).limit(4).toList();
        var maps = dying.stream().map(session -> builder(session, "map").path(AccessPath.ONE_SIDED).open()).toList();
        var queues = dying.stream().map(session -> Leasehold.on(session).queue("queue", Codec.BYTES).path(AccessPath.ONE_SIDED).open())
                .toList();
        for (int write = 0; write < 1_600; write++) {
            maps.get(write % 4).set(write % 16, value(write % 16));
            queues.get(write % 4).add(value(write));
            queues.get(write % 4).remove();
        }
        dying.forEach(Session::close);
    }

    @Test
    @Tag("long")
    void overwritesOfChangingSizesFitBesideLiveDataOf70Percent() {
        try (TestCluster deployment = small(1, Link.SHARED_MEMORY); var map = map(deployment.session(Clusters.WRITER), "map")) {
            // The values have 8,320 bytes on average.
            int[] lengths = new int[(int) (12 * MIB * 7 / 10 / 8320)];
            SplittableRandom random = new SplittableRandom(1);
            for (int write = 0; write < lengths.length * Tier.of(4, 20); write++) {
                int key = write < lengths.length ? write : random.nextInt(lengths.length);
                lengths[key] = random.nextInt(256, 16_385);
                map.set(key, new byte[lengths[key]]);
            }
            assertThat(IntStream.range(0, lengths.length).map(key -> map.get(key).length).toArray()).isEqualTo(lengths);
        }
    }

    @Test
    void batchesAndCompactionAdvanceThroughHolesOfOneBlock() {
        try (TestCluster deployment = small(1, Link.SHARED_MEMORY); var map = map(deployment.session(Clusters.WRITER), "map");
                var other = map(deployment.session(Clusters.WRITER), "other")) {
            AtomicInteger count = new AtomicInteger();
            while (fits(() -> map.set(count.get(), value(count.get())))) {
                count.incrementAndGet();
            }
            map.removeAll(IntStream.range(0, count.get()).filter(key -> key % 3 != 0).boxed().toList());
            Map<Integer, byte[]> batch = Maps.toMap(IntStream.range(-128, 0).iterator(), MemoryReturnTest::value);

            Await.until(LONG, "room for the batch", () -> fits(() -> map.putAll(batch)));
            fill(other, 600);

            assertThat(map).hasSize(Math.ceilDiv(count.get(), 3) + batch.size())
                    .allSatisfy((key, value) -> assertThat(value).isEqualTo(value(key)));
        }
    }

    @Test
    void aFullNodeAllowsReadsAndRemovals_andReusesWhatWasRemoved() {
        try (TestCluster deployment = small(1, Link.TCP); var map = map(deployment.session(Clusters.WRITER), "map");
                var other = map(deployment.session(Clusters.WRITER), "map")) {
            AtomicInteger count = new AtomicInteger();
            while (fits(() -> map.set(count.get(), value(count.get())))) {
                count.incrementAndGet();
            }
            assertThat((long) count.get() * VALUE_BYTES).isGreaterThan(12 * MIB * 9 / 10);

            assertThat(other.get(1)).isEqualTo(value(1));
            assertThat(other.remove(1)).isEqualTo(value(1));

            // The reader stays busy, so its leases would not lapse by themselves.
            Await.until(LONG, "room for one entry", () -> other.containsKey(2) && fits(() -> map.set(1, value(1))));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void elementsThatShareABlockDoNotFillAnEmptyQueue(boolean isAcknowledged) {
        QueueOptions options = isAcknowledged ? QueueOptions.unbounded().acknowledged(LONG) : QueueOptions.unbounded();
        try (TestCluster deployment = small(1, Link.TCP);
                var queue = RemoteQueue.open(deployment.session(Clusters.WRITER), "queue", Codec.BYTES, options)) {
            // One segment's worth of these would take 100 MiB.
            List<byte[]> pair = List.of(new byte[50_000], new byte[50_001]);
            for (int i = 0; i < 150; i++) {
                Await.until(LONG, "room for pair " + i, () -> fits(() -> queue.addAll(pair)));
                assertThat(List.of(queue.poll().length, queue.poll().length)).containsExactly(50_000, 50_001);
            }
        }
    }
}
