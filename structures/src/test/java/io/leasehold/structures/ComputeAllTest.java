package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(120)
final class ComputeAllTest {
    private static final List<Integer> KEYS = IntStream.range(0, 300).boxed().toList();

    @ParameterizedTest
    @MethodSource("io.leasehold.structures.Clusters#shapes")
    void eachComputeOfTwoClientsCountsOnce(int nodes, Link link) {
        try (TestCluster deployment = Clusters.start(nodes, link)) {
            List<RemoteHashMap<Integer, Integer>> maps = Stream.generate(() -> RemoteHashMap.open(deployment.session(Clusters.WRITER),
                    "map", Codec.INT, Codec.INT, MapWorld.OPTIONS)).limit(2).toList();
            List<Integer> twice = KEYS.stream().flatMap(key -> Stream.of(key, key)).sorted().toList();

            maps.stream().map(map -> CompletableFuture.runAsync(() -> map.computeAll(twice, (_, count) -> count == null ? 1 : count + 1),
                    Thread.ofPlatform()::start)).toList().forEach(CompletableFuture::join);

            assertThat(maps.getFirst()).isEqualTo(Maps.toMap(KEYS, _ -> 4));
            maps.getLast().computeAll(KEYS, (_, _) -> null);
            assertThat(maps.getFirst()).isEmpty();
        }
    }

    @Test
    void aFunctionThatThrowsLeavesItsKey_andLeaksNothing() {
        try (MapWorld world = new MapWorld()) {
            RemoteHashMap<String, String> map = world.open();
            map.put("bad", "old");

            assertThatThrownBy(() -> map.computeAll(List.of("a", "bad", "b"), (key, value) -> value == null ? key : value.substring(9)))
                    .isInstanceOf(IndexOutOfBoundsException.class);

            assertThat(map).isEqualTo(Map.of("a", "a", "bad", "old", "b", "b"));
            assertThat(world.node.allocatedBytes()).isEqualTo(world.bytesOf(3));
        }
    }

    @Test
    void aDecisionIsNoted_thoughAnEarlierOperationOfItsDoorbellFails() {
        try (MapWorld world = new MapWorld()) {
            world.open().put("unknown", "old");
            RemoteHashMap<String, String> map = world.open();
            map.put("cached", "old");
            String tooLong = "x".repeat((64 << 20) + 1);

            // The second doorbell brings the block of the first key, and swaps the slot of the second.
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> map.computeAll(List.of("unknown", "cached"), (key, _) -> key.equals("cached") ? "new" : tooLong));

            assertThat(map).isEqualTo(Map.of("unknown", "old", "cached", "new"));
            assertThat(world.node.allocatedBytes()).as("the replaced block was retired").isEqualTo(world.bytesOf(2));
        }
    }
}
