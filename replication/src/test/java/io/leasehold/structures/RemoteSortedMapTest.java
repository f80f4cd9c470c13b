package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.collect.Maps;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.testkit.RunSeed;
import io.leasehold.testsupport.Tier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What Guava's small maps do not reach: pages, limits, other keys and concurrent callers.
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RemoteSortedMapTest implements RunSeed.Reported {
    private Leasehold client;

    @BeforeAll
    void start(@TempDir Path data) {
        client = Leasehold.embedded(data);
    }

    @AfterAll
    void close() {
        client.close();
    }

    @Test
    void viewsOfManyPagesAgreeWithATreeMap() {
        Random random = new Random(RunSeed.value());
        NavigableMap<Long, Integer> model = new TreeMap<>();
        random.longs(6000, -10_000, 10_000).forEach(key -> model.put(key, random.nextInt()));
        RemoteSortedMap<Long, Integer> map = client.sortedMap("pages", KeyOrder.LONG, Codec.INT).replicas(1).open();
        map.putAll(model);
        for (int round = 0; round < Tier.of(12, 100); round++) {
            long from = random.nextLong(-11_000, 0);
            long to = random.nextLong(0, 11_000);
            boolean hasFrom = random.nextBoolean();
            boolean isDescending = random.nextBoolean();
            long key = random.nextLong(-11_000, 11_000);
            Function<NavigableMap<Long, Integer>, List<?>> probe = whole -> {
                NavigableMap<Long, Integer> part = whole.subMap(from, hasFrom, to, !hasFrom);
                NavigableMap<Long, Integer> view = isDescending ? part.descendingMap() : part;
                return Arrays.asList(view.size(), view.entrySet().stream().map(Map.Entry::copyOf).toList(), view.floorEntry(key),
                        view.ceilingKey(key), view.lowerKey(key), view.higherEntry(key), view.pollFirstEntry(), view.pollLastEntry());
            };
            assertThat(probe.apply(map)).as("seed %d", RunSeed.value()).isEqualTo(probe.apply(model));
        }
        map.tailMap(-9000L).clear();
        assertThat(map).isEqualTo(model.headMap(-9000L));
    }

    @Tag("long")
    @Test
    void aLargeRangeIsCountedAndClearedInSteps() {
        RemoteSortedMap<Integer, Integer> map = client.sortedMap("large", KeyOrder.INT, Codec.INT).replicas(1).open();
        map.putAll(Maps.toMap(IntStream.range(0, 140_000).boxed().toList(), key -> key));
        assertThat(map.tailMap(5).size()).isEqualTo(139_995);
        map.tailMap(5).clear();
        assertThat(map.keySet()).containsExactly(0, 1, 2, 3, 4);
    }

    @Test
    void concurrentCallersLoseNoUpdate_andPollEachEntryOnce() {
        RemoteSortedMap<Integer, Integer> map = client.sortedMap("shared", KeyOrder.INT, Codec.INT).replicas(1).open();
        map.putAll(Maps.toMap(IntStream.range(0, 80).boxed().toList(), key -> key));
        Queue<Integer> polled = new ConcurrentLinkedQueue<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(8)) {
            IntStream.range(0, 80).forEach(i -> threads.execute(() -> {
                map.merge(-1 - i % 4, 1, Integer::sum);
                polled.add(map.tailMap(0).pollFirstEntry().getValue());
            }));
        }
        assertThat(polled).doesNotHaveDuplicates().hasSize(80);
        assertThat(map).isEqualTo(Map.of(-1, 20, -2, 20, -3, 20, -4, 20));
    }

    @Test
    void aBulkChangeThatFailsMidwayMayHaveTakenEffect() {
        RemoteSortedMap<Integer, Integer> map = client.sortedMap("bulk", KeyOrder.INT, Codec.INT).replicas(1).open();
        List<Consumer<BooleanSupplier>> changes = List.of(step -> map.replaceAll((_, value) -> step.getAsBoolean() ? value + 1 : value),
                step -> map.keySet().removeIf(_ -> step.getAsBoolean()), step -> map.values().removeIf(_ -> step.getAsBoolean()),
                step -> map.entrySet().removeIf(_ -> step.getAsBoolean()), step -> map.keySet().retainAll(lacking(step)),
                step -> map.values().retainAll(lacking(step)), step -> map.entrySet().retainAll(lacking(step)));
        for (Consumer<BooleanSupplier> change : changes) {
            for (int steps = 0; steps < 2; steps++) {
                map.putAll(Map.of(1, 1, 2, 2, 3, 3));
                AtomicInteger left = new AtomicInteger(steps);
                LeaseException failure = catchThrowableOfType(LeaseException.class, () -> change.accept(() -> {
                    if (left.getAndDecrement() == 0) {
                        throw NodeUnavailableException.of("injected", null);
                    }
                    return true;
                }));
                assertThat(failure.effect()).isEqualTo(steps == 0 ? LeaseException.Effect.NONE : LeaseException.Effect.UNKNOWN);
            }
        }
    }

    private static Collection<Object> lacking(BooleanSupplier step) {
        return new ArrayList<>() {
            @Override
            public boolean contains(Object element) {
                return !step.getAsBoolean();
            }
        };
    }

    @Test
    void whatIsTooLongOrOutOfRangeIsRefused_andNothingIsWritten() {
        RemoteSortedMap<String, byte[]> map = client.sortedMap("limits", KeyOrder.STRING, Codec.BYTES).replicas(1).open();
        byte[] longest = new byte[1 << 20];
        Map<String, byte[]> tooLong = new TreeMap<>(Map.of("a", longest, "b", new byte[longest.length + 1]));
        assertThatIllegalArgumentException().isThrownBy(() -> map.putAll(tooLong));
        assertThatIllegalArgumentException().isThrownBy(() -> map.put("k".repeat(1 + (64 << 10)), longest));
        assertThatIllegalArgumentException().isThrownBy(() -> map.headMap("m").put("m", longest));
        assertThatIllegalArgumentException().isThrownBy(client.sortedMap("limits", KeyOrder.LONG, Codec.BYTES)::open);
        assertThat(map).isEmpty();
        map.put("k".repeat(64 << 10), longest);
        assertThat(map.compute(map.firstKey(), (_, value) -> {
            value[0]++;
            return value;
        })).startsWith(1);
        assertThat(map.remove(map.firstKey(), longest)).isFalse();
        longest[0] = 1;
        assertThat(map.remove(map.firstKey(), longest)).isTrue();
    }
}
