package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.memory.SimulatedMemory;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The collection contracts with values that are mutable, have no `equals`, or have several encodings.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class RealValuesTest {
    /// Decodes in reverse order, so encoding a decoded set never gives the stored bytes.
    private static final Codec<Set<String>> TAGS = Codec.of("tags", (tags, out) -> out.putString(String.join(" ", tags)),
            in -> new LinkedHashSet<>(List.of(in.getString().split(" ", -1)).reversed()));

    private static Set<String> tags(String... members) {
        return new LinkedHashSet<>(List.of(members));
    }

    private static <K, V> RemoteHashMap<K, V> map(Codec<K> keys, Codec<V> values) {
        return OnMemory.map(SimulatedMemory.alone(MapRoot.bytes(8)), "values", keys, values, MapWorld.OPTIONS);
    }

    static Stream<Consumer<Map<Object, Object>>> removals() {
        return Stream.of(Map::clear,
                map -> map.keySet().removeIf(_ -> true),
                map -> map.keySet().retainAll(List.of()),
                map -> map.keySet().removeAll(List.copyOf(map.keySet())),
                map -> map.values().removeIf(_ -> true),
                map -> map.values().retainAll(List.of()),
                map -> map.values().removeAll(List.copyOf(map.values())),
                map -> map.values().remove(map.values().iterator().next()),
                map -> map.entrySet().removeIf(_ -> true),
                map -> map.entrySet().retainAll(List.of()),
                map -> map.entrySet().removeAll(List.copyOf(map.entrySet())),
                map -> map.entrySet().remove(map.entrySet().iterator().next()),
                map -> {
                    Iterator<Object> values = map.values().iterator();
                    values.next();
                    values.remove();
                });
    }

    @ParameterizedTest
    @MethodSource("removals")
    void viewsRemoveWhatTheyRead(Consumer<Map<?, ?>> removal) {
        try (var sets = map(TAGS, TAGS); var arrays = map(Codec.BYTES, Codec.BYTES)) {
            sets.put(tags("x", "y"), tags("p", "q"));
            arrays.put(new byte[] {1}, new byte[] {2});
            removal.accept(sets);
            removal.accept(arrays);
            assertThat(sets).isEmpty();
            assertThat(arrays).isEmpty();
        }
    }

    @Test
    void retainAllKeepsArraysWithTheSameContent() {
        try (var map = map(Codec.BYTES, Codec.BYTES)) {
            map.put(new byte[] {1}, new byte[] {2});
            assertThat(map.keySet().retainAll(List.of(new byte[] {1}))).isFalse();
            assertThat(map.values().retainAll(Arrays.<Object>asList(null, "other type", new byte[] {2}))).isFalse();
            assertThat(map.entrySet().retainAll(List.of(Map.entry(new byte[] {1}, new byte[] {2})))).isFalse();
            assertThat(map.entrySet().retainAll(List.of(Map.entry(new byte[] {1}, new byte[] {3})))).isTrue();
        }
    }

    @Test
    void callersMayChangeKeysAndValuesInPlace() {
        try (var map = map(TAGS, TAGS)) {
            map.put(tags("x", "y"), tags("p"));
            map.entrySet().iterator().next().setValue(tags("p", "q"));
            map.replaceAll((key, value) -> {
                key.clear();
                value.add("r");
                return value;
            });
            assertThat(map.values()).containsExactly(tags("p", "q", "r"));
            assertThat(map.values().removeIf(value -> value.remove("p"))).isTrue();
            assertThat(map).isEmpty();
        }
    }

    @Test
    void conditionalWritesAcceptEqualValues() {
        try (var map = map(Codec.INT, TAGS)) {
            map.put(1, tags("a", "b", "c"));
            assertThat(map.containsValue(tags("b", "a", "c"))).isTrue();
            assertThat(map.entrySet().contains(Map.entry(1, tags("b", "a", "c")))).isTrue();
            assertThat(map.replace(1, tags("a", "b"), tags("z"))).isFalse();
            assertThat(map.replace(1, tags("b", "a", "c"), tags("d", "e"))).isTrue();
            assertThat(map.remove(1, map.get(1))).isTrue();
        }
    }

    @Test
    @SuppressWarnings("CollectionIncompatibleType") // The missing equals is the point.
    void aValueThatWasReadMatchesWithoutEqualsOrACanonicalEncoding() {
        Codec<StringBuilder> trimming = Codec.of("trimming", (text, out) -> out.putString(text.toString()),
                in -> new StringBuilder(in.getString().trim()));
        try (var map = map(Codec.INT, trimming)) {
            map.put(1, new StringBuilder(" padded "));
            assertThat(map.containsValue(map.get(1))).isTrue();
            assertThat(map.remove(1, map.get(1))).isTrue();
        }
    }

    @Test
    void bulkOperationsLoseNoConcurrentWrite() {
        try (var map = map(Codec.INT, Codec.INT)) {
            map.put(1, 10);
            assertThat(map.values().removeIf(_ -> map.replace(1, 10, 20))).isFalse();
            map.replaceAll((_, value) -> {
                map.replace(1, 20, 30);
                return value + 1;
            });
            assertThat(map.get(1)).isEqualTo(31);
        }
    }

    @Test
    void queuesFindArraysByContent() {
        try (var queue = OnMemory.queue(SimulatedMemory.alone(QueueShape.ROOT_BYTES), "q", Codec.BYTES, QueueOptions.unbounded(), true)) {
            queue.addAll(List.of(new byte[] {1}, new byte[] {2}, new byte[] {1}, new byte[] {3}));
            assertThat(queue.contains(new byte[] {3})).isTrue();
            assertThat(queue.contains(new Object())).isFalse();
            assertThat(queue.remove(queue.peek())).isTrue();
            assertThat(queue.removeAll(List.of(new byte[] {2}))).isTrue();
            assertThat(queue.retainAll(List.of(new byte[] {1}))).isTrue();
            assertThat(queue).containsExactly(new byte[] {1});
            assertThat(queue.removeIf(_ -> queue.poll() != null)).as("a consumer came first").isFalse();
        }
    }
}
