package io.leasehold.structures.internal.client.map.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

/// Where entries were: what is remembered, for how many, and what is never made up.
final class LocationCacheTest {
    private final LocationCache.Location found = new LocationCache.Location();

    @Test
    void whatWasPutIsFoundUntilItIsRemoved() {
        LocationCache cache = new LocationCache(100, new Random(7));
        assertThat(cache.find(1, found)).isFalse();
        cache.remove(1);
        cache.put(1, 64, 0x1234, 1_113_000, 7);
        assertThat(cache.find(1, found)).isTrue();
        assertThat(found.slot()).isEqualTo(64);
        assertThat(found.word()).isEqualTo(0x1234);
        assertThat(found.blockBytes()).isEqualTo(1_113_000);
        assertThat(found.since()).isEqualTo(7);
        cache.put(1, 64, 0x5678, 100, 8);
        assertThat(cache.find(1, found)).isTrue();
        assertThat(found.word()).isEqualTo(0x5678);
        assertThat(cache.find(2, found)).isFalse();
        cache.remove(1);
        assertThat(cache.find(1, found)).isFalse();
    }

    @Test
    void nothingIsKeptWhereNothingWasAskedForOrNobodyCouldRelyOnIt() {
        LocationCache none = new LocationCache(0, new Random(7));
        none.put(1, 64, 1, 100, 0);
        assertThat(none.find(1, found)).isFalse();
        LocationCache some = new LocationCache(1, new Random(7));
        some.put(1, 64, 1, 100, -1);
        some.put(2, 128, 1, 100, Long.MAX_VALUE);
        assertThat(some.find(1, found)).isFalse();
        assertThat(some.find(2, found)).isFalse();
    }

    /// All clients know how a map hashes, so keys with the same hash can be made; an entry must not be changed at the place of another.
    @Test
    void keysWithTheSameHashAreNotTakenForEachOther() {
        LocationCache cache = new LocationCache(100, new Random(7));
        byte[] key = "key 1".getBytes(StandardCharsets.UTF_8);
        byte[] other = "key 2".getBytes(StandardCharsets.UTF_8);
        cache.put(cache.tag(key, 0, key.length), 64, 0x1234, 100, 7);
        assertThat(cache.find(cache.tag(key, 0, key.length), found)).isTrue();
        assertThat(cache.find(cache.tag(other, 0, other.length), found)).isFalse();
        assertThat(cache.tag(key, 0, key.length)).as("a secret of each cache")
                .isNotEqualTo(new LocationCache(100, new Random(8)).tag(key, 0, key.length));
    }

    /// As many as were asked for push hardly any out: of 64 keys read together, one that is not known costs another round trip. This many
    /// fill a table as far as any number does.
    @Test
    void nearlyAllAreKept() {
        int entries = 174_000;
        LocationCache cache = new LocationCache(entries, new Random(7));
        Random random = new Random(1);
        long[] hashes = random.longs(entries).toArray();
        for (int i = 0; i < entries; i++) {
            cache.put(hashes[i], 64L * (i + 1), i + 1, 100, 0);
        }
        int kept = 0;
        for (int i = 0; i < entries; i++) {
            if (cache.find(hashes[i], found)) {
                kept++;
                assertThat(found.slot()).isEqualTo(64L * (i + 1));
            }
        }
        assertThat(kept).isGreaterThan(entries / 1000 * 997);
    }

    /// As many handles as this would need 8 GB if each had the memory for all places from its first one on.
    @Test
    void aHandleThatRemembersLittleTakesLittle() {
        List<LocationCache> caches = new ArrayList<>();
        for (int i = 0; i < 2000; i++) {
            LocationCache cache = new LocationCache(1 << 16, new Random(7));
            cache.put(i, 64, 1, 100, 0);
            caches.add(cache);
        }
        assertThat(caches).hasSize(2000);
    }

    /// Several write the same places at once, each always what belongs together: nobody may read what does not.
    @Test
    void noPlaceIsMadeOfTwo() throws InterruptedException {
        LocationCache cache = new LocationCache(1, new Random(7));
        AtomicLong torn = new AtomicLong();
        AtomicLong hits = new AtomicLong();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            SplittableRandom random = new SplittableRandom(i);
            threads.add(Thread.ofPlatform().start(() -> {
                LocationCache.Location mine = new LocationCache.Location();
                for (int n = 0; n < 500_000; n++) {
                    long hash = random.nextInt(8);
                    if (random.nextBoolean()) {
                        long version = random.nextInt(1, 1000);
                        cache.put(hash, 64 * (hash + 1), version, (int) version, version);
                    } else if (cache.find(hash, mine)) {
                        hits.incrementAndGet();
                        boolean whole = mine.slot() == 64 * (hash + 1) && mine.word() == mine.since() && mine.blockBytes() == mine.word();
                        torn.addAndGet(whole ? 0 : 1);
                    }
                }
            }));
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(hits).hasPositiveValue();
        assertThat(torn).hasValue(0);
    }

    /// Removing an entry whose place another one has taken leaves that one.
    @Test
    void oneIsNotRemovedForAnother() {
        LocationCache cache = new LocationCache(1, new Random(7));
        Set<Long> present = new HashSet<>();
        for (long hash = 1; hash <= 4; hash++) {
            cache.put(hash, 64 * hash, hash, 100, 0);
            present.add(hash);
        }
        cache.remove(5);
        cache.remove(6);
        assertThat(present).allMatch(hash -> cache.find(hash, found));
    }

    @Test
    void theTableGrowsWithItsEntries_withinItsBoundAndTheFreeHeap() {
        AtomicLong freeBytes = new AtomicLong(1 << 20);
        LocationCache cache = new LocationCache(1 << 17, new Random(7), freeBytes::get);
        SplittableRandom tags = new SplittableRandom(1);
        IntConsumer fill = count -> tags.longs(count).forEach(tag -> cache.put(tag, tag, 1, 100, 0));

        fill.accept(1000);
        assertThat(cache.bytes()).isEqualTo(64 << 10);
        fill.accept(200_000);
        assertThat(cache.bytes()).isEqualTo(4 << 20);
        freeBytes.set(1 << 30);
        fill.accept(400_000);
        assertThat(cache.bytes()).isEqualTo(8 << 20);
    }
}
