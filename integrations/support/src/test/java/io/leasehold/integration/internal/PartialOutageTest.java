package io.leasehold.integration.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.CacheStats;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteCache;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// One node of three is down.
@Timeout(180)
@Tag("system")
class PartialOutageTest {
    private static final byte[] OLD = {1};
    private static final List<String> KEYS = IntStream.range(0, 90).mapToObj(key -> "key" + key).toList();

    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(3).over(Link.TCP).startAll();
    private final Leasehold client = cluster.connect();
    private final AtomicLong clock = new AtomicLong();
    private final RemoteCache<String, byte[]> other = cluster.connect().cache("cache", Codec.UTF_8, Codec.BYTES).timeout(TestCluster.LONG)
            .open();

    private FailSafeCache open(boolean isDivided) {
        return new FailSafeCache("cache", () -> client.cache("cache", Codec.UTF_8, Codec.BYTES), isDivided, Duration.ofMillis(500),
                clock::get);
    }

    private static List<String> hits(FailSafeCache cache) {
        return KEYS.stream().filter(key -> cache.read(key, entries -> entries.get(key)) != null).toList();
    }

    /// Stops a node, and returns the keys of the others.
    private List<String> stopOne() {
        KEYS.forEach(key -> other.put(key, OLD));
        cluster.stop(2);
        try (FailSafeCache started = open(true)) {
            Await.until(TestCluster.LONG, "a cache that opens now serves two thirds of its partitions", () -> hits(started).stream()
                    .map(other::partitionOf).distinct().count() >= KEYS.stream().map(other::partitionOf).distinct().count() - 5);
            return hits(started);
        }
    }

    @Test
    void theOtherNodesServeAndTakeEvictions_andKeepTheirEntriesWhenItReturns() {
        try (FailSafeCache cache = open(true)) {
            Await.until(TestCluster.LONG, "it is available", () -> cache.trouble().isEmpty());
            List<String> reachable = stopOne();
            Await.until(TestCluster.LONG, "it serves the other nodes", () -> hits(cache).containsAll(reachable));
            assertThat(cache.trouble()).isPresent();
            String evicted = reachable.getFirst();

            Await.until(TestCluster.LONG, "it is confirmed", () -> cache.change(Set.of(evicted), entries -> entries.remove(evicted)));

            assertThat(other.get(evicted)).isNull();
            clock.addAndGet(TestCluster.LONG.toNanos());
            cluster.start(2);
            Await.until(TestCluster.LONG, "it is available", () -> cache.trouble().isEmpty());
            assertThat(hits(cache)).containsAll(reachable.subList(1, reachable.size())).doesNotContain(evicted);
            KEYS.forEach(key -> cache.change(Set.of(key), entries -> entries.put(key, OLD)));
            assertThat(hits(cache)).isEqualTo(KEYS);
        }
    }

    @Test
    void aClearReachesTheOtherNodes() {
        try (FailSafeCache cache = open(true)) {
            Await.until(TestCluster.LONG, "it is available", () -> cache.trouble().isEmpty());
            List<String> reachable = stopOne();

            cache.clear();

            Await.until(TestCluster.LONG, "they are gone", () -> other.asMap().getAll(reachable).isEmpty());
        }
    }

    @Test
    void theEvictionsOfAnUndividedCacheReachTheOtherNodesToo() {
        try (FailSafeCache cache = open(false)) {
            Await.until(TestCluster.LONG, "it is available", () -> cache.trouble().isEmpty());
            List<String> reachable = stopOne();
            assertThat(cache.<CacheStats>read(RemoteCache::stats)).isNull();

            assertThat(cache.change(reachable, entries -> entries.asMap().removeAll(reachable))).isFalse();

            Await.until(TestCluster.LONG, "they are gone", () -> other.asMap().getAll(reachable).isEmpty());
        }
    }
}
