package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/// A copy of a map that only its events keep up to date.
public final class Mirror<K, V> {
    public final AtomicInteger gaps = new AtomicInteger();
    public final Multiset<String> types = ConcurrentHashMultiset.create();
    public final Subscription subscription;
    private final Map<K, V> copy = new ConcurrentHashMap<>();
    private final List<String> misfits = new CopyOnWriteArrayList<>();

    /// Follows a map that is empty now.
    public Mirror(RemoteHashMap<K, V> map) {
        subscription = map.listen(event -> {
            types.add(event.type());
            V previous = event.value() == null ? copy.remove(event.key()) : copy.put(event.key(), event.value());
            // After a gap the copy is ahead of the events for a while.
            if (gaps.get() == 0 && !Objects.deepEquals(previous, event.previous())) {
                misfits.add(event + " from " + event.previous() + " follows " + previous);
            }
        }, () -> {
            gaps.incrementAndGet();
            copy.clear();
            copy.putAll(map);
        });
    }

    /// Returns the copy, and fails if an event was lost, repeated or out of order.
    public Map<K, V> catchUp() {
        subscription.catchUp();
        assertThat(misfits).isEmpty();
        return Map.copyOf(copy);
    }

    /// Changes a few keys in all the ways of a map. Entries with a time to live have negative keys.
    public static void scramble(RemoteHashMap<Integer, Integer> map, Random random, int operations) {
        for (int i = 0; i < operations; i++) {
            int key = random.nextInt(20);
            int value = random.nextInt(4);
            switch (random.nextInt(9)) {
                case 0 -> map.set(key, value);
                case 1 -> map.putIfAbsent(key, value);
                case 2 -> map.remove(key);
                case 3 -> map.merge(key, value, Integer::sum);
                case 4 -> map.replace(key, value, value + 1);
                case 5 -> map.putAll(Map.of(key, value, key + 1, value));
                case 6 -> map.computeAll(List.of(key, key + 1), (_, old) -> old == null ? Integer.valueOf(value) : null);
                case 7 -> map.remove(key, value);
                default -> map.set(-1 - value, key, Duration.ofMillis(1));
            }
        }
    }

    /// Waits until the entries of [#scramble] have expired, and checks that the events have rebuilt the map without a gap.
    public static void assertRebuilds(Mirror<Integer, Integer> mirror, RemoteHashMap<Integer, Integer> map) {
        Await.until(Duration.ofSeconds(60), "all have expired", () -> mirror.catchUp().keySet().stream().allMatch(key -> key >= 0));
        assertThat(mirror.catchUp()).isEqualTo(Map.copyOf(map));
        assertThat(mirror.gaps).hasValue(0);
        assertThat(mirror.types).contains(MapEvent.CREATED, MapEvent.UPDATED, MapEvent.REMOVED, MapEvent.EXPIRED);
    }
}
