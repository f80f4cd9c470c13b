package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.common.base.Preconditions;
import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// Batches and scans whose calls are in flight together.
@Timeout(120)
@ParameterizedClass
@EnumSource(names = {"TCP", "SHARED_MEMORY"})
@Tag("system")
final class PipelinedCallsTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20));
    @Parameter
    private Link link;
    private Leasehold client;

    @BeforeEach
    void connect() {
        client = Leasehold.builder().nodes(node.address().toString())
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link))).connect();
    }

    @AfterEach
    void close() {
        client.close();
        node.close();
    }

    private <V> RemoteHashMap<Integer, V> map(Codec<V> values) {
        return client.map("map", Codec.INT, values).timeout(LONG).open();
    }

    private static <V> Map<Integer, V> entries(int from, int to, IntFunction<V> values) {
        return Maps.toMap(IntStream.range(from, to).boxed().toList(), values::apply);
    }

    private static byte[] filled(int length, int with) {
        byte[] value = new byte[length];
        Arrays.fill(value, (byte) with);
        return value;
    }

    private static Codec<Integer> observed(IntConsumer onEncoding) {
        return new ArrayCodec<>("observed", value -> {
            onEncoding.accept(value);
            return Ints.toByteArray(value);
        }, Ints::fromByteArray);
    }

    @Test
    void theNodeStoresTheFirstEntriesWhileTheLastAreEncoded() {
        try (Leasehold other = Leasehold.connect(node.address().toString())) {
            var map = map(observed(value -> {
                if (value == 999) {
                    var seen = other.map("map", Codec.INT, observed(_ -> { })).open();
                    Await.until(LONG, "the first entry is stored", () -> seen.containsKey(0));
                }
            }));
            map.putAll(entries(0, 1000, key -> key));
            assertThat(map).isEqualTo(entries(0, 1000, key -> key));
        }
    }

    /// The results exceed what one call returns, so most keys are sent several times.
    @Test
    void aBatchEncodesEachKeyOnce() {
        AtomicInteger encodings = new AtomicInteger();
        var map = client.map("map", observed(_ -> encodings.incrementAndGet()), Codec.BYTES).open();
        Map<Integer, byte[]> entries = entries(0, 1000, key -> filled(5000, key));
        map.putAll(entries);
        assertThat(encodings).hasValue(1000);
        assertThat(map.getAll(entries.keySet())).hasSize(1000)
                .allSatisfy((key, value) -> assertThat(value).isEqualTo(entries.get(key)));
        assertThat(encodings).hasValue(2000);
        assertThat(map.removeAll(entries.keySet())).isEqualTo(1000);
        assertThat(encodings).hasValue(3000);
    }

    @Test
    void batchesOfAnyLengthEnd() {
        var map = map(Codec.INT);
        for (int count : new int[] {1, 64, 65, 255, 256, 257, 512, 1023, 1024, 1025, 5000}) {
            Map<Integer, Integer> entries = entries(0, count, key -> key + count);
            map.putAll(entries);
            assertThat(map.getAll(entries.keySet())).isEqualTo(entries);
        }
    }

    /// Neither end can write all that it has before the other reads.
    @Test
    void longRequestsPassLongResponses() {
        var map = map(Codec.BYTES);
        map.putAll(entries(0, 100, key -> filled(100_000, key)));
        MapBatch<Integer, byte[]> batch = map.batch();
        IntStream.range(0, 100).forEach(key -> batch.put(key, filled(key % 10 == 9 ? 300_000 : 90_000, -key)));
        batch.load();
        IntStream.range(0, 100).forEach(key -> assertThat(Arrays.equals(batch.value(key), filled(100_000, key))).isTrue());
        assertThat(map.scan()).hasSize(100).allMatch(entry -> entry.value()[0] == (byte) -entry.key());
    }

    /// All of them have a call in flight before any goes on.
    @Test
    void moreBatchesThanAHandleHasLanesDoNotWaitForEachOther() throws Exception {
        int batches = StructureCalls.LANES + 8;
        CountDownLatch halfway = new CountDownLatch(batches);
        var map = map(observed(value -> {
            if (value == 256) {
                halfway.countDown();
                Uninterruptibles.awaitUninterruptibly(halfway);
            }
        }));
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Object> batch : threads.invokeAll(Collections.nCopies(batches,
                    Executors.callable(() -> map.putAll(entries(0, 300, key -> key)))))) {
                batch.get();
            }
        }
        assertThat(map).isEqualTo(entries(0, 300, key -> key));
    }

    @Test
    void aCodecThatFailsHalfwayLeavesNoCallBehind() {
        var map = map(observed(value -> Preconditions.checkArgument(value != 600, "not this one")));
        for (int round = 0; round < StructureCalls.LANES; round++) {
            assertThatIllegalArgumentException().isThrownBy(() -> map.putAll(entries(0, 1000, key -> key))).withMessage("not this one");
            assertThat(map.remove(511)).isEqualTo(511);
        }
        assertThat(map.get(600)).isNull();
    }

    @Test
    void aBatchThatFillsTheNodeSaysSo_andTheHandleGoesOn() {
        var map = map(Codec.BYTES);
        byte[] value = filled(100_000, 7);
        assertThatExceptionOfType(CapacityException.class).isThrownBy(() -> map.putAll(entries(0, 1000, _ -> value)))
                .extracting(LeaseException::effect).isNotEqualTo(LeaseException.Effect.NONE);
        assertThat(Arrays.equals(map.get(0), value)).isTrue();
        assertThat(map.mappingCount()).isEqualTo(map.removeAll(entries(0, 1000, _ -> value).keySet()));
    }

    @Test
    void scansThatAreLeftHalfwayHoldNothingUp() {
        var map = map(Codec.BYTES);
        map.putAll(entries(0, 2000, key -> filled(1000, key)));
        for (int round = 0; round < 50; round++) {
            assertThat(Iterators.advance(map.keySet().iterator(), 400)).isEqualTo(400);
            assertThat(map.put(round, filled(1000, 0))).isEqualTo(filled(1000, round));
        }
    }

    @Test
    void aScanThatReadsAheadSurvivesTheShrinkingOfItsMap() {
        var map = client.map("map", Codec.INT, Codec.BYTES).options(MapWorld.OPTIONS.withMaxDepth(16)).timeout(LONG).open();
        map.putAll(entries(0, 1500, _ -> new byte[1000]));
        Map<Integer, byte[]> passing = entries(1500, 20_000, _ -> new byte[1]);
        map.putAll(passing);
        List<Integer> seen = new ArrayList<>();
        for (int key : map.keySet()) {
            seen.add(key);
            if (seen.size() == 3000) {
                map.removeAll(passing.keySet());
            }
        }
        assertThat(seen).doesNotHaveDuplicates().containsAll(IntStream.range(0, 1500).boxed().toList());
    }

    /// In a large map the node looks for the slots of many keys before it runs the first operation.
    @Test
    void operationsOnOneKeySeeEachOtherInALargeMap() {
        var map = map(Codec.INT);
        map.putAll(entries(0, 20_000, _ -> 0));
        MapBatch<Integer, Integer> batch = map.batch();
        IntStream.rangeClosed(1, 40).forEach(value -> batch.put(7, value));
        IntStream.range(0, 20).forEach(_ -> batch.remove(8));
        batch.execute();
        assertThat(Stream.concat(IntStream.range(0, 40).mapToObj(batch::value), Stream.of(map.get(7))))
                .containsExactlyInAnyOrderElementsOf(IntStream.rangeClosed(0, 40).boxed().toList());
        assertThat(IntStream.range(40, 60).filter(batch::hasChanged)).hasSize(1);
        assertThat(map.size()).isEqualTo(19_999);
    }

    @Test
    void theNodePutsTheFirstElementsWhileTheNextAreEncoded() {
        try (Leasehold other = Leasehold.connect(node.address().toString())) {
            var seen = other.queue("queue", observed(_ -> { })).open();
            var queue = client.queue("queue", observed(value -> {
                if (value == 1500) {
                    Await.until(LONG, "the first elements are put", () -> !seen.isEmpty());
                }
            })).open();
            List<Integer> elements = IntStream.range(0, 5000).boxed().toList();
            queue.addAll(elements);
            assertThat(seen).containsExactlyElementsOf(elements);
        }
    }

    @Test
    void theNodeTakesTheNextElementsWhileTheFirstAreDecoded() {
        try (Leasehold other = Leasehold.connect(node.address().toString())) {
            var seen = other.queue("queue", observed(_ -> { })).open();
            List<Integer> elements = IntStream.range(0, 20_000).boxed().toList();
            seen.addAll(elements);
            var queue = client.queue("queue", new ArrayCodec<Integer>("observed", Ints::toByteArray, bytes -> {
                if (Ints.fromByteArray(bytes) == 0) {
                    Await.until(LONG, "the next elements are taken", () -> seen.size() == 20_000 - 1500);
                }
                return Ints.fromByteArray(bytes);
            })).open();
            List<Integer> drained = new ArrayList<>();
            assertThat(queue.drainTo(drained, 1500)).isEqualTo(1500);
            assertThat(queue.drainTo(drained)).isEqualTo(18_500);
            assertThat(drained).isEqualTo(elements);
        }
    }

    /// A node that has to wait for memory puts only a part of a call.
    @Test
    void addAllEncodesEachElementOnce() {
        AtomicInteger encodings = new AtomicInteger();
        var queue = client.queue("queue", new ArrayCodec<Integer>("long", value -> {
            encodings.incrementAndGet();
            return Arrays.copyOf(Ints.toByteArray(value), 5000);
        }, Ints::fromByteArray)).open();
        List<Integer> elements = IntStream.range(0, 5000).boxed().toList();
        queue.addAll(elements);
        assertThat(encodings).hasValue(5000);
        assertThat(queue).containsExactlyElementsOf(elements);
    }

    @Test
    void addAllStopsAtTheCapacity_andAtACodecThatFails() {
        var queue = client.queue("queue", observed(value -> Preconditions.checkArgument(value >= 0, "not this one"))).capacity(2500).open();
        List<Integer> elements = IntStream.range(0, 5000).boxed().toList();
        assertThatIllegalStateException().isThrownBy(() -> queue.addAll(elements)).withMessage("Queue full");
        assertThat(queue).containsExactlyElementsOf(elements.subList(0, 2500));
        for (int round = 0; round < StructureCalls.LANES + 1; round++) {
            queue.clear();
            assertThatIllegalArgumentException().isThrownBy(() -> queue.addAll(Lists.transform(elements, i -> i == 1100 ? -1 : i)));
        }
        assertThat(queue).containsExactlyElementsOf(elements.subList(0, StructureCalls.BATCH_MAX));
    }

    /// The relay breaks all connections while calls are in flight, and the node remembers what each has done.
    @Test
    void batchesTakeEffectOnceThroughBrokenConnections() throws IOException {
        try (Relay relay = new Relay(node.address().port()); Leasehold far = Leasehold.builder().nodes(relay.address())
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP))).connect()) {
            Codec<Integer> breaking = observed(value -> {
                if (value % 1100 == 1099) {
                    relay.cut();
                    relay.restore();
                }
            });
            List<Integer> elements = IntStream.range(0, 4000).boxed().toList();
            far.queue("queue", breaking).timeout(LONG).open().addAll(elements);
            assertThat(client.queue("queue", observed(_ -> { })).open()).containsExactlyElementsOf(elements);
            MapBatch<Integer, Integer> batch = far.map("map", Codec.INT, breaking).timeout(LONG).open().batch();
            elements.forEach(key -> batch.putIfAbsent(key, key));
            batch.load();
            assertThat(elements).allMatch(batch::hasChanged);
            assertThat(map(observed(_ -> { }))).isEqualTo(entries(0, 4000, key -> key));
        }
    }
}
