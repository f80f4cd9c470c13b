package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.LockStep;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// In a run of misses, a load takes one round trip before its loader and one after it.
@Timeout(120)
final class LoadCostsTest {
    private volatile boolean mayWrite = true;

    private TestCluster start(int nodes) {
        return Clusters.start(nodes, Link.TCP,
                NodeOptions.ofMemory(32 << 20).withPolicy((_, _, rights) -> mayWrite || rights.equals(Set.of(AccessRight.READ))));
    }

    private static RemoteCache<Integer, Integer> cache(Leasehold client) {
        return client.cache("cache", Codec.INT, Codec.INT).maximumSize(10_000).path(AccessPath.CALLS).open();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aMissAfterAMissTakesTwoRoundTrips_andCountsOnce(int nodes) throws Exception {
        try (TestCluster cluster = start(nodes);
                LockStep steps = new LockStep(cluster.nodes().stream().mapToInt(TestNode::port).toArray());
                Leasehold client = cluster.client(steps.list())) {
            var cache = cache(client);
            AtomicInteger keys = new AtomicInteger();
            LockStep.Step miss = () -> assertThat(cache.get(keys.incrementAndGet(), key -> -key)).isEqualTo(-keys.get());
            cache.clear();

            assertThat(steps.fewest(2, miss, miss).roundTrips()).isEqualTo(2);
            assertThat(steps.fewest(1, miss, () -> assertThat(cache.get(1, _ -> 0)).isEqualTo(-1)).roundTrips()).isOne();

            assertThat(cache.stats()).extracting(CacheStats::misses, CacheStats::loads, CacheStats::size).containsOnly((long) keys.get());
            assertThat(cache.stats().hits()).isPositive();
        }
    }

    @Test
    void aWriteStillEndsSuchALoad() {
        try (TestCluster cluster = start(1)) {
            var cache = cache(cluster.connect());
            var other = cache(cluster.connect());
            assertThat(cache.get(1, _ -> 1)).isOne();

            assertThat(cache.get(2, _ -> {
                other.remove(2);
                return 2;
            })).isEqualTo(2);

            assertThat(other.asMap()).isEqualTo(Map.of(1, 1));
        }
    }

    /// Other callers would wait for such a claim until it lapses.
    @Test
    void aLoaderThatAsksForItsOwnKeyLeavesNoClaim() {
        try (TestCluster cluster = start(1)) {
            var cache = cache(cluster.connect());

            assertThat(cache.get(1, _ -> {
                cache.remove(1);
                assertThat(catchThrowable(() -> cache.get(1, _ -> 2))).isInstanceOf(IllegalStateException.class);
                return 1;
            })).isOne();

            assertThat(cache.stats().loads()).isOne();
        }
    }

    @Test
    void aPrincipalThatMayNoLongerWriteStillHits() {
        try (TestCluster cluster = start(1)) {
            var cache = cache(cluster.connect());
            var other = cache(cluster.connect());
            assertThat(cache.get(1, _ -> 1)).isOne();
            other.put(2, 2);
            mayWrite = false;
            Await.until(TestCluster.LONG, "the node has asked its policy again", () -> catchThrowable(() -> other.put(2, 2)) != null);

            assertThat(cache.get(1, _ -> 0)).isOne();
        }
    }
}
