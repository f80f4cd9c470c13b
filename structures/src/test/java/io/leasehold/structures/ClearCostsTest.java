package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.testsupport.LockStep;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A clear takes one round trip for all partitions, and no key or value travels.
@Timeout(120)
@Tag("system")
final class ClearCostsTest {
    private static final int PARTITIONS = 6;
    /// One key or one value is longer than all calls and a few heartbeats together.
    private static final int LONG_BYTES = 4000;
    private static final Map<String, byte[]> ENTRIES =
            Maps.toMap(IntStream.range(0, 40).mapToObj(i -> "k".repeat(LONG_BYTES) + i).toList(), _ -> new byte[LONG_BYTES]);

    private static void assertOneRoundTrip(LockStep steps, LockStep.Step fill, LockStep.Step clear) throws Exception {
        LockStep.Cost cost = steps.fewest(1, fill, clear);
        assertThat(cost.roundTrips()).isOne();
        assertThat(cost.bytes()).isLessThan(LONG_BYTES);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aClearTakesOneRoundTrip(int nodes) throws Exception {
        try (TestCluster cluster = Clusters.start(nodes, Link.TCP);
                LockStep steps = new LockStep(cluster.nodes().stream().mapToInt(TestNode::port).toArray());
                Leasehold client = cluster.client(steps.list())) {
            var builder = client.map("map", Codec.UTF_8, Codec.BYTES);
            var map = (nodes == 1 ? builder : builder.partitions(PARTITIONS)).open();
            var cache = client.cache("cache", Codec.UTF_8, Codec.BYTES).maximumSize(10_000).open();
            // The first update of a partition may have to open it.
            map.clear();
            cache.clear();

            for (LockStep.Step clear : List.<LockStep.Step>of(map::clear, map.keySet()::clear, map.values()::clear,
                    map.entrySet()::clear)) {
                assertOneRoundTrip(steps, () -> map.putAll(ENTRIES), clear);
                assertThat(map).isEmpty();
            }
            assertOneRoundTrip(steps, () -> cache.asMap().putAll(ENTRIES), cache::clear);
            assertThat(cache.size()).isZero();

            int partition = cache.partitionOf(ENTRIES.keySet().iterator().next());
            assertOneRoundTrip(steps, () -> cache.asMap().putAll(ENTRIES), () -> cache.clearPartition(partition));
            assertThat(cache.size()).isEqualTo(ENTRIES.keySet().stream().filter(key -> cache.partitionOf(key) != partition).count());
        }
    }
}
