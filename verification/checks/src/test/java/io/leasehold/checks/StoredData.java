package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.Lease;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Delivery;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.Protection;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.Await;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Maps, queues and named memory that one client stores and another reads, changes and destroys.
final class StoredData {
    /// No entry or delivery with this term expires during a test.
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /// A subtable has 42 slots and a segment 8, so that little data splits the map and fills several segments.
    static final MapOptions MAP = MapOptions.defaults().withGroupsPerSubtable(2);
    static final QueueOptions PLAIN = QueueOptions.unbounded().withSlotsPerSegment(8);
    private static final QueueOptions BOUNDED = QueueOptions.bounded(3).withProtection(Protection.BLOCK);
    private static final QueueOptions ACKNOWLEDGED = PLAIN.acknowledged(HOUR);
    /// Longer than a frame, and than the length field of a map's slot can express.
    private static final String LARGE = String.join("ü", numbers(0, 20_000));

    private StoredData() {
    }

    static void store(Session session) throws InterruptedException {
        try (var map = map(session)) {
            map.putAll(entries(0, 150, "stored"));
            map.put("large", LARGE);
            map.put("expiring", "stored", HOUR);
            map.put("expired", "stored", Duration.ofMillis(1));
        }
        try (var plain = plain(session); var bounded = bounded(session); var acknowledged = acknowledged(session)) {
            plain.add(LARGE);
            plain.addAll(numbers(0, 30));
            assertThat(plain.remove("29")).isTrue();
            bounded.addAll(numbers(0, 3));
            acknowledged.addAll(List.of("acknowledged", "given back", "waiting"));
            assertThat(receive(acknowledged, "acknowledged").acknowledge()).isTrue();
            assertThat(receive(acknowledged, "given back").release()).isTrue();
        }
        write(session, session.openOrCreate("memory", 4096), "stored");
    }

    static void readAndChange(Session session) throws InterruptedException {
        try (var map = map(session)) {
            assertHolds(map, entries(0, 150, "stored"), Map.of("large", LARGE, "expiring", "stored"));
            assertThat(map.removeAll(numbers(0, 100))).isEqualTo(100);
            map.putAll(entries(100, 400, "changed"));
            assertThat(map.replace("large", LARGE, LARGE + "!")).isTrue();
            assertThat(map.replace("expiring", "stored", "changed", HOUR)).isTrue();
            assertThat(map.putIfAbsent("expired", "changed", Duration.ofMillis(1))).isNull();
        }
        try (var plain = plain(session); var bounded = bounded(session); var acknowledged = acknowledged(session)) {
            assertThat(plain.poll()).isEqualTo(LARGE);
            assertThat(drain(plain, 20)).isEqualTo(numbers(0, 20));
            plain.addAll(numbers(29, 50));
            assertThat(bounded.offer("3")).isFalse();
            assertThat(bounded.poll()).isEqualTo("0");
            assertThat(bounded.offer("3")).isTrue();
            // An element that was given back has no fixed place in the order.
            List<Delivery<String>> both = List.of(acknowledged.receive(TIMEOUT), acknowledged.receive(TIMEOUT));
            assertThat(both).extracting(Delivery::value).containsExactlyInAnyOrder("given back", "waiting");
            for (Delivery<String> delivery : both) {
                assertThat(delivery.value().equals("waiting") ? delivery.release() : delivery.acknowledge()).isTrue();
            }
        }
        assertBeginsWith(session, session.open("memory"), "stored");
        NamedMemory resized = session.resize("memory", 8192);
        assertBeginsWith(session, resized, "stored");
        write(session, resized, "changed");
    }

    static void readChanged(Session session) throws InterruptedException {
        try (var map = map(session)) {
            assertHolds(map, entries(100, 400, "changed"), Map.of("large", LARGE + "!", "expiring", "changed"));
        }
        // Each queue keeps an element, so that findNothing can tell whether the queue was destroyed.
        try (var plain = plain(session); var bounded = bounded(session); var acknowledged = acknowledged(session)) {
            assertThat(List.copyOf(plain)).isEqualTo(numbers(20, 50));
            assertThat(List.copyOf(bounded)).isEqualTo(numbers(1, 4));
            assertThat(bounded.remainingCapacity()).isZero();
            assertThat(receive(acknowledged, "waiting").release()).isTrue();
        }
        NamedMemory memory = session.open("memory");
        assertThat(memory.lengthBytes()).isEqualTo(8192);
        assertBeginsWith(session, memory, "changed");
    }

    static void destroy(Session session) {
        RemoteHashMap.destroy(session, "map");
        List.of("plain", "bounded", "acknowledged").forEach(name -> RemoteQueue.destroy(session, name));
        session.freeNamed("memory");
    }

    /// Opening creates the structures again, so a later [#store] fills what this client created.
    static void findNothing(Session session) {
        try (var map = map(session); var plain = plain(session); var bounded = bounded(session); var acknowledged = acknowledged(session)) {
            assertThat(List.of(map.size(), plain.size(), bounded.size(), acknowledged.size())).containsOnly(0);
        }
        assertThatThrownBy(() -> session.open("memory")).isInstanceOf(NoSuchNameException.class);
    }

    private static void assertHolds(RemoteHashMap<String, String> map, Map<String, String> numbered, Map<String, String> others) {
        Map<String, String> expected = new HashMap<>(numbered);
        expected.putAll(others);
        Await.until(TIMEOUT, "the entry expires", () -> !map.containsKey("expired"));
        assertThat(map.getAll(expected.keySet())).as("by lookup").isEqualTo(expected);
        assertThat(new HashMap<>(map)).as("by iteration").isEqualTo(expected);
    }

    private static Delivery<String> receive(RemoteQueue<String> queue, String expected) throws InterruptedException {
        Delivery<String> delivery = queue.receive(TIMEOUT);
        assertThat(delivery).isNotNull().extracting(Delivery::value).isEqualTo(expected);
        return delivery;
    }

    private static List<String> drain(RemoteQueue<String> queue, int count) {
        List<String> taken = new ArrayList<>();
        queue.drainTo(taken, count);
        return taken;
    }

    private static void write(Session session, NamedMemory memory, String text) {
        try (Lease lease = session.acquireWrite(memory.address(), memory.lengthBytes(), session.on(0).maxTerm())) {
            lease.write(0, text.getBytes(UTF_8));
        }
    }

    private static void assertBeginsWith(Session session, NamedMemory memory, String text) {
        try (Lease lease = session.acquireRead(memory.address(), memory.lengthBytes(), session.on(0).maxTerm())) {
            byte[] bytes = new byte[text.length()];
            lease.read(0, MemorySegment.ofArray(bytes));
            assertThat(new String(bytes, UTF_8)).isEqualTo(text);
        }
    }

    private static RemoteHashMap<String, String> map(Session session) {
        return RemoteHashMap.open(session, "map", Codec.UTF_8, Codec.UTF_8, MAP);
    }

    private static RemoteQueue<String> plain(Session session) {
        return RemoteQueue.open(session, "plain", Codec.UTF_8, PLAIN);
    }

    private static RemoteQueue<String> bounded(Session session) {
        return RemoteQueue.open(session, "bounded", Codec.UTF_8, BOUNDED);
    }

    private static RemoteQueue<String> acknowledged(Session session) {
        return RemoteQueue.open(session, "acknowledged", Codec.UTF_8, ACKNOWLEDGED);
    }

    private static Map<String, String> entries(int from, int to, String prefix) {
        return numbers(from, to).stream().collect(Collectors.toMap(key -> key, key -> prefix + key));
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }
}
