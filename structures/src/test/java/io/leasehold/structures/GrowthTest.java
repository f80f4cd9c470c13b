package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// What splits and the updates of other clients cost a handle, and what a bulk load does beside its splits.
@Timeout(120)
final class GrowthTest {
    private static final MapOptions SMALL = MapOptions.defaults().withGroupsPerSubtable(2);

    private final TestCluster deployment = Clusters.start(1, Link.LOCAL);

    @AfterEach
    void close() {
        deployment.close();
    }

    private RemoteHashMap<Long, Long> map(MapOptions options) {
        return Leasehold.on(deployment.session(Clusters.WRITER)).map("map", Codec.LONG, Codec.LONG).options(options).open();
    }

    private static Map<Long, Long> entries(long first, long end) {
        return Maps.toMap(LongStream.range(first, end).boxed().toList(), key -> key);
    }

    /// The median over 21 keys, since heartbeats, grants and directory lookups count too.
    private long roundTrips(LongConsumer operation) {
        return LongStream.range(0, 21).map(key -> {
            long before = deployment.roundTrips();
            operation.accept(key);
            return deployment.roundTrips() - before;
        }).sorted().toArray()[10];
    }

    @Test
    void aCachedLocationSurvivesSplits() {
        try (var map = map(SMALL)) {
            map.putAll(entries(0, 21));
            map.putAll(entries(21, 500));
            assertThat(roundTrips(key -> assertThat(map.get(key)).isEqualTo(key))).isEqualTo(1);
        }
    }

    @Test
    void anotherClientsUpdateCostsOneMoreRoundTripToRead_andTwoToWrite() {
        try (var map = map(MapOptions.defaults()); var other = map(MapOptions.defaults())) {
            map.putAll(entries(0, 21));
            other.replaceAll((key, _) -> -key);
            assertThat(roundTrips(key -> assertThat(map.get(key)).isEqualTo(-key))).isEqualTo(2);
            other.replaceAll((key, _) -> 2 * key);
            assertThat(roundTrips(key -> assertThat(map.put(key, key)).isEqualTo(2 * key))).isEqualTo(3);
            assertThat(other).isEqualTo(entries(0, 21));
        }
    }

    @Test
    void locationsInChunksThatHaveGoneCostNoRequestEach() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20));
                Leasehold client = Leasehold.connect(node.address().toString());
                var map = client.map("map", Codec.LONG, Codec.BYTES).open()) {
            List<Long> keys = LongStream.range(0, 400).boxed().toList();
            map.putAll(Maps.toMap(keys, _ -> new byte[8 << 10]));
            try (Leasehold other = Leasehold.connect(node.address().toString())) {
                other.map("map", Codec.LONG, Codec.BYTES).open().putAll(Maps.toMap(keys, _ -> new byte[1]));
            }
            // The handle gives up its leases when it has been idle.
            Await.until(Duration.ofSeconds(60), "the old values' chunks have gone", () -> node.counts().heapBytes() < 1 << 20);

            assertThat(map.getAll(keys)).hasSize(keys.size());
            assertThat(client.session().counts().refusals()).isZero();
        }
    }

    @Test
    void concurrentLoadsLoseNothing() throws Exception {
        try (var first = map(SMALL); var second = map(SMALL); ExecutorService threads = Executors.newCachedThreadPool()) {
            Future<?> other = threads.submit(() -> second.putAll(entries(1_000, 3_000)));
            first.putAll(entries(0, 2_000));
            other.get();
            assertThat(first).hasSize(3_000).isEqualTo(entries(0, 3_000));
        }
    }

    @Test
    void aLoadReportsASplitThatFailed_andCountsWhatItStored() {
        try (var map = map(SMALL.withMaxDepth(2))) {
            assertThatThrownBy(() -> map.putAll(entries(0, 1_000))).isInstanceOfSatisfying(CapacityException.class,
                    e -> assertThat(e.effect()).isNotEqualTo(LeaseException.Effect.NONE));
            Map<Long, Long> stored = new HashMap<>();
            map.forEach(stored::put);
            assertThat(stored).isNotEmpty().hasSize(map.size()).allSatisfy((key, value) -> assertThat(value).isEqualTo(key));
        }
    }
}
