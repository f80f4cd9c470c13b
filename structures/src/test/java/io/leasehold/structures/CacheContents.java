package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Compares what a cache holds with what its node counts.
final class CacheContents {
    private CacheContents() { }

    /// Returns the values, and fails unless the node counts as many. A full node goes on evicting after the last write, until it has its
    /// reserve back, so the comparison needs an iteration that no eviction has overlapped.
    static <V> List<V> countedValues(RemoteCache<?, V> cache) {
        List<V> values = new ArrayList<>();
        Await.until(Duration.ofSeconds(60), "the node evicts nothing during an iteration", () -> {
            CacheStats before = cache.stats();
            values.clear();
            values.addAll(cache.asMap().values());
            int size = cache.asMap().size();
            if (cache.stats().evictions() != before.evictions()) {
                return false;
            }
            assertThat(before.size()).isEqualTo(values.size()).isEqualTo(size);
            return true;
        });
        return values;
    }
}
