package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.common.primitives.Bytes;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.testkit.Await;
import io.leasehold.testkit.RunSeed;
import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Long values, scans, batches and waits that the node runs for a client, checked against one-sided clients of the same structure.
@Timeout(120)
@Tag("system")
final class CompleteCallsTest implements RunSeed.Reported {
    private static final Duration LONG = Duration.ofSeconds(60);

    @AutoClose
    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(96 << 20));
    private final List<Leasehold> clients = new ArrayList<>();
    private final Random random = new Random(RunSeed.value());

    @AfterEach
    void close() {
        clients.forEach(Leasehold::close);
    }

    private Leasehold connect(Link link) {
        clients.add(Leasehold.builder().nodes(node.address().toString())
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link))).connect());
        return clients.getLast();
    }

    private <V> RemoteHashMap<String, V> map(Link link, AccessPath path, Codec<V> values) {
        return connect(link).map("map", Codec.UTF_8, values).options(MapWorld.OPTIONS.withMaxDepth(16)).timeout(LONG).path(path).open();
    }

    private <E> RemoteQueue<E> queue(AccessPath path, Codec<E> codec) {
        return connect(Link.TCP).queue("queue", codec).options(QueueOptions.unbounded().withSlotsPerSegment(128)).timeout(LONG).path(path)
                .open();
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private long grants() {
        return node.report().activity().grants();
    }

    @ParameterizedTest
    @EnumSource(names = {"TCP", "SHARED_MEMORY"})
    void bothPathsReadEachOthersValuesOfAnyLength(Link link) {
        var called = map(link, AccessPath.CALLS, Codec.BYTES);
        var oneSided = map(link, AccessPath.ONE_SIDED, Codec.BYTES);
        for (int around : new int[] {8, 16 << 10, 32 << 10, 64 << 10, 256 << 10, 1 << 20, 3 << 20}) {
            for (int round = 0; round < 3; round++) {
                String key = "k".repeat(random.nextInt(20));
                byte[] first = bytes(around + random.nextInt(-8, 60));
                byte[] second = bytes(around + random.nextInt(-8, 60));
                called.set(key, first);
                assertThat(oneSided.put(key, second)).isEqualTo(first);
                assertThat(called.get(key)).isEqualTo(second);
                assertThat(called.scan()).singleElement().satisfies(entry -> assertThat(entry.value()).isEqualTo(second));
                assertThat(called.replace(key, Bytes.concat(second, new byte[1]), first)).isFalse();
                assertThat(called.replace(key, second, first)).isTrue();
                assertThat(called.remove(key)).isEqualTo(first);
            }
        }
        assertThat(oneSided).isEmpty();
    }

    @Test
    void aValueThatIsTooLongForACallGoesOneSidedly() {
        var called = map(Link.SHARED_MEMORY, AccessPath.AUTOMATIC, Codec.BYTES);
        byte[] value = bytes(StructureCalls.VALUE_BYTES_MAX + 1);
        called.putAll(Map.of("long", value, "short", new byte[1]));
        assertThat(Arrays.equals(called.get("long"), value)).isTrue();
        assertThat(called.scan().map(entry -> entry.value().length)).containsExactlyInAnyOrder(1, value.length);
    }

    @Test
    void aHandleThatCallsTakesNoLease() {
        var map = map(Link.TCP, AccessPath.AUTOMATIC, Codec.BYTES);
        Map<String, byte[]> entries = Maps.toMap(IntStream.range(0, 2000).mapToObj(Integer::toString).toList(), _ -> new byte[10]);
        map.putAll(entries);
        map.set("long", bytes(2 << 20));
        assertThat(map.merge("long", new byte[1], Bytes::concat)).hasSize((2 << 20) + 1);
        assertThat(map.getAll(entries.keySet())).hasSameSizeAs(entries);
        assertThat(map.scan()).hasSize(map.size());
        assertThat(map.removeAll(entries.keySet())).isEqualTo(entries.size());
        assertThat(grants()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"CALLS", "ONE_SIDED"})
    void aScanShowsEachLastingKeyOnce_throughSplitsAndMerges(AccessPath rivalsPath) {
        var map = map(Link.TCP, AccessPath.CALLS, Codec.BYTES);
        var rival = map(Link.TCP, rivalsPath, Codec.BYTES);
        List<String> lasting = IntStream.range(0, 400).mapToObj(number -> "lasting" + number).toList();
        List<String> passing = IntStream.range(0, 1500).mapToObj(number -> "passing" + number).toList();
        map.putAll(Maps.toMap(lasting, _ -> bytes(random.nextInt(8) == 0 ? 40_000 : 500)));
        List<String> seen = new ArrayList<>();
        for (String key : map.keySet()) {
            seen.add(key);
            if (seen.size() % 120 == 1) {
                rival.putAll(Maps.toMap(passing, _ -> new byte[1]));
            } else if (seen.size() % 120 == 61) {
                rival.removeAll(passing);
            }
        }
        assertThat(seen).doesNotHaveDuplicates().containsAll(lasting);
    }

    @Test
    void aScanTellsLives_andOmitsWhatHasExpired() {
        var map = map(Link.TCP, AccessPath.CALLS, Codec.INT);
        map.set("for ever", 1);
        map.set("an hour", 2, Duration.ofHours(1));
        map.set("a moment", 3, Duration.ofMillis(1));
        Await.until(LONG, "the entry has expired", () -> map.get("a moment") == null);
        assertThat(map.scan().sorted(Comparator.comparing(RemoteHashMap.Scanned::value))).satisfiesExactly(
                entry -> assertThat(entry.timeToLive()).isZero(),
                entry -> assertThat(entry.timeToLive()).isBetween(Duration.ofMinutes(58), Duration.ofHours(1)));
    }

    @Test
    void functionsOfBothPathsLoseNoUpdate() {
        List<RemoteHashMap<String, Integer>> maps = Stream.of(AccessPath.CALLS, AccessPath.CALLS, AccessPath.ONE_SIDED)
                .map(path -> map(Link.TCP, path, Codec.INT)).toList();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            maps.forEach(map -> threads.execute(() -> IntStream.range(0, 100).forEach(_ -> {
                map.merge("a", 1, Integer::sum);
                map.computeAll(List.of("a", "b"), (_, count) -> count == null ? 1 : count + 1);
            })));
        }
        assertThat(maps.getFirst()).isEqualTo(Map.of("a", 600, "b", 300));
    }

    /// The steps of such a function use verbs, whose buffers the next step fills again.
    @Test
    void aFunctionLosesNoUpdateOfAValueThatIsTooLongForACall() {
        var map = map(Link.SHARED_MEMORY, AccessPath.AUTOMATIC, Codec.BYTES);
        map.set("key", new byte[StructureCalls.VALUE_BYTES_MAX + 1]);

        map.compute("key", (_, value) -> {
            byte first = value[0];
            if (first == 0) {
                byte[] other = value.clone();
                other[0] = 10;
                map.set("key", other);
            }
            return new byte[] {(byte) (first + 1)};
        });

        assertThat(map.get("key")).containsExactly(11);
    }

    @Test
    void aSessionCallsWithMoreHandlesThanTheNodeKeeps() {
        Leasehold client = connect(Link.TCP);
        List<RemoteHashMap<String, Integer>> maps = IntStream.rangeClosed(0, 64)
                .mapToObj(i -> client.map("map", Codec.UTF_8, Codec.INT).timeout(LONG.plusSeconds(i)).open()).toList();

        IntStream.range(0, 3).forEach(_ -> maps.forEach(map -> map.merge("key", 1, Integer::sum)));

        assertThat(maps.getFirst().get("key")).isEqualTo(3 * maps.size());
        assertThat(grants()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"CALLS", "ONE_SIDED"})
    void aBatchBeginsNoWriteBehindThe64OfAFailure(AccessPath path) {
        var map = map(Link.TCP, path, Codec.<Integer>of("picky", (value, out) -> out.putInt(value), in -> 1 / in.getInt()));
        map.set("undecodable", 0);
        MapBatch<String, Integer> batch = map.batch();
        batch.get("undecodable");
        IntStream.rangeClosed(1, 64).forEach(number -> batch.set("key" + number, 1));
        assertThatThrownBy(batch::execute).isInstanceOf(ArithmeticException.class);
        assertThat(map.containsKey("key63")).isTrue();
        assertThat(map.containsKey("key64")).isFalse();
    }

    @Test
    void aFullNodeRefusesALongValue_andKeepsTheOldOne() {
        var map = map(Link.SHARED_MEMORY, AccessPath.AUTOMATIC, Codec.BYTES);
        byte[] value = bytes(12 << 20);
        map.set("0", new byte[] {7});
        assertThatThrownBy(() -> IntStream.range(1, 9).forEach(key -> map.set("" + key, value))).isInstanceOf(CapacityException.class);
        assertThatThrownBy(() -> map.set("0", value)).isInstanceOf(CapacityException.class);
        assertThat(map.get("0")).containsExactly(7);
        assertThat(Arrays.equals(map.get("1"), value)).isTrue();
    }

    @Test
    void aCallWaitsForMemoryThatAReaderHoldsUp_andTakesNoLease() {
        var map = map(Link.SHARED_MEMORY, AccessPath.AUTOMATIC, Codec.BYTES);
        Session writer = clients.getLast().session();
        var reader = map(Link.SHARED_MEMORY, AccessPath.ONE_SIDED, Codec.BYTES);
        byte[] value = bytes(12 << 20);

        for (byte round = 0; round < 12; round++) {
            value[0] = round;
            map.set("key", value);
            assertThat(reader.get("key")[0]).isEqualTo(round);
        }
        assertThatThrownBy(() -> IntStream.range(0, 8).forEach(key -> map.set("" + key, value))).isInstanceOf(CapacityException.class);

        assertThat(writer.counts().grants()).isZero();
    }

    @Test
    void theNodeGivesTheBuffersOfLongCallsBack() {
        var map = map(Link.TCP, AccessPath.CALLS, Codec.BYTES);
        map.set("key", bytes(8 << 20));
        assertThat(map.get("key")).hasSize(8 << 20);
        Await.until(LONG, "they count", () -> map.get("key") != null && bufferBytes() > 8 << 20);
        Await.until(LONG, "they are free", () -> bufferBytes() < 1 << 20);
    }

    private long bufferBytes() {
        return node.ledger().largestBytes(Purpose.CALLS);
    }

    @Test
    void batchesOfBothPathsKeepTheOrderOfAQueue() {
        List<RemoteQueue<byte[]>> queues = List.of(queue(AccessPath.CALLS, Codec.BYTES), queue(AccessPath.ONE_SIDED, Codec.BYTES));
        Deque<byte[]> model = new ArrayDeque<>();
        for (int step = 0; step < Tier.of(60, 600); step++) {
            RemoteQueue<byte[]> queue = queues.get(random.nextInt(queues.size()));
            if (random.nextBoolean()) {
                List<byte[]> more = Stream.generate(() -> bytes(8 + random.nextInt(random.nextInt(40) == 0 ? 200_000 : 200)))
                        .limit(random.nextInt(1, 150)).toList();
                queue.addAll(more);
                model.addAll(more);
            } else {
                int most = random.nextInt(1, 200);
                List<byte[]> taken = new ArrayList<>();
                queue.drainTo(taken, most);
                assertThat(taken).containsExactlyElementsOf(Stream.generate(model::poll).limit(Math.min(most, model.size())).toList());
            }
            assertThat(queue.size()).isEqualTo(model.size());
            assertThat(queue.peek()).isEqualTo(model.peek());
        }
    }

    @Test
    void aBatchPassesOverElementsThatWereRemoved() {
        var called = queue(AccessPath.CALLS, Codec.INT);
        called.addAll(IntStream.range(0, 200).boxed().toList());
        assertThat(queue(AccessPath.ONE_SIDED, Codec.INT).removeIf(element -> element % 7 == 0 || element > 190)).isTrue();
        assertThat(called.peek()).isOne();
        assertThat(called.size()).isEqualTo(163);
        List<Integer> taken = new ArrayList<>();
        called.drainTo(taken);
        assertThat(taken).isEqualTo(IntStream.rangeClosed(0, 190).filter(element -> element % 7 != 0).boxed().toList());
        assertThat(called.isEmpty()).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"CALLS", "ONE_SIDED"})
    void waitingConsumersTakeEachElementOnce(AccessPath producersPath) throws InterruptedException {
        var consumer = queue(AccessPath.CALLS, Codec.INT);
        var producer = queue(producersPath, Codec.INT);
        BlockingQueue<Integer> taken = new LinkedBlockingQueue<>();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (int thread = 0; thread < 3; thread++) {
                Future<?> _ = threads.submit(() -> {
                    for (int element = consumer.take(); element >= 0; element = consumer.take()) {
                        taken.add(element);
                    }
                    return null;
                });
            }
            for (int element = 0; element < 500; element++) {
                producer.put(element);
                assertThat(taken.take()).isEqualTo(element);
            }
            producer.addAll(List.of(-1, -1, -1));
        }
        assertThat(taken).isEmpty();
    }

    @Test
    void aConsumerThatHasGivenUpTakesNothing() throws InterruptedException {
        var consumer = queue(AccessPath.CALLS, Codec.INT);
        var producer = queue(AccessPath.CALLS, Codec.INT);
        for (int element = 0; element < 200; element++) {
            producer.put(element);
            assertThat(consumer.take()).isEqualTo(element);
            assertThat(consumer.poll(random.nextInt(1, 600), TimeUnit.MICROSECONDS)).isNull();
        }
        consumer.close();
        producer.put(-1);
        assertThat(producer.scan()).containsExactly(-1);
    }
}
