package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.RunSeed;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class KeyOrderTest implements RunSeed.Reported {
    private final Random random = new Random(RunSeed.value());

    private static <K extends Comparable<K>> void assertNatural(KeyOrder<K> order, List<K> edges, Supplier<K> more) {
        List<K> keys = Stream.concat(edges.stream(), Stream.generate(more).limit(2000)).toList();
        assertThat(keys.stream().map(order::encode).sorted(Arrays::compareUnsigned).map(order::decode).toList())
                .as("seed %d", RunSeed.value()).isEqualTo(keys.stream().sorted().toList());
    }

    @Test
    void bytesSortAsTheKeysDo() {
        assertNatural(KeyOrder.STRING, List.of("", "\0", "a", "a\0", "\u007f", "\u0080", "\u07ff", "\u0800", "\uffff", "😀", "\ud83d"),
                () -> "" + (char) random.nextInt(1 << random.nextInt(1, 17)) + (char) random.nextInt());
        assertNatural(KeyOrder.INT, List.of(Integer.MIN_VALUE, -1, 0, Integer.MAX_VALUE), random::nextInt);
        assertNatural(KeyOrder.LONG, List.of(Long.MIN_VALUE, -1L, 0L, Long.MAX_VALUE), random::nextLong);
        assertNatural(KeyOrder.DOUBLE, List.of(Double.NaN, Double.NEGATIVE_INFINITY, -0.0, 0.0, Double.POSITIVE_INFINITY),
                () -> Double.longBitsToDouble(random.nextLong()));
        assertNatural(KeyOrder.UUID_16, List.of(), () -> new UUID(random.nextInt(3) - 1, random.nextLong()));
    }

    @Test
    void keysHaveTheRecordedBytes() {
        assertThat(List.of(KeyOrder.STRING.encode("aé😀"), KeyOrder.INT.encode(-2), KeyOrder.LONG.encode(2L), KeyOrder.DOUBLE.encode(-1.0),
                KeyOrder.UUID_16.encode(new UUID(1, -1)), KeyOrder.BYTES.encode(new byte[] {-1}))).map(HexFormat.of()::formatHex)
                .containsExactly("61c3a9eda0bdedb880", "7ffffffe", "8000000000000002", "400fffffffffffff",
                        "80000000000000017fffffffffffffff", "ff");
        assertThat(List.of(KeyOrder.STRING, KeyOrder.INT, KeyOrder.LONG, KeyOrder.DOUBLE, KeyOrder.UUID_16, KeyOrder.BYTES))
                .map(KeyOrder::name)
                .containsExactly("ordered-string", "ordered-int", "ordered-long", "ordered-double", "ordered-uuid", "ordered-bytes");
    }
}
