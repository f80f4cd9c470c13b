package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.entry;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.testkit.RunSeed;
import io.leasehold.testsupport.Tier;
import java.lang.foreign.MemorySegment;
import java.time.DayOfWeek;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Two releases of an application share values through [Codec#ofEvolvingRecord].
@SuppressWarnings({"SameNameButDifferent", "NullOptional", "ArrayRecordComponent"}) // Releases share names, and any component is allowed.
final class EvolvingRecordsTest implements RunSeed.Reported {
    private static final Codec<Old.Order> OLD = Codec.ofEvolvingRecord(Old.Order.class);
    private static final Codec<New.Order> NEW = Codec.ofEvolvingRecord(New.Order.class);
    private static final String ITEM = "4a33eacd b2ef";

    private interface Old {
        record Line(String item) { }

        record Order(int count, long dropped, List<Line> lines, Map<Integer, Set<Line>> parcels, Order next) { }
    }

    private interface New {
        record Line(int grams, String item) { }

        record Order(Order next, Optional<String> note, Map<Integer, Set<Line>> parcels, List<Line> lines, int count) { }
    }

    private interface Retyped {
        record Order(float count) { }
    }

    private record Box<T>(T content) { }

    @SuppressWarnings("unchecked") // A record's class is final.
    private static <R extends Record> byte[] bytes(R value) {
        return ArrayCodec.encode(Codec.ofEvolvingRecord((Class<R>) value.getClass()), value);
    }

    private static <R extends Record> R read(Class<R> type, byte[] bytes) {
        return Codec.ofEvolvingRecord(type).decode(MemorySegment.ofArray(bytes));
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits.replaceAll("\\s", ""));
    }

    private static void assertRefused(Class<? extends Record> type, byte[] bytes, String... words) {
        assertThatIllegalArgumentException().isThrownBy(() -> read(type, bytes)).withMessageContainingAll(words);
    }

    @Test
    void theNameAndTheBytesAreTheRecordedOnes() {
        record Sample(String item, int count, DayOfWeek day, List<Old.Line> lines, Optional<Sample> next, Map<Long, Set<UUID>> sets,
                int[] cells) { }
        Sample sample = new Sample("tea", 2, DayOfWeek.MONDAY, List.of(new Old.Line("a")), Optional.empty(), Map.of(), null);
        byte[] recorded = hex("""
                07
                5ea44c39 134b 14 010100000001014a33eacdb2ef06010100000061
                6c35493a 6da8 04 02000000
                82c6db3d 3e2d 05 0100000000
                57104c57 8436 01 00
                c6c1c9a9 47c4 02 0100
                4a33eacd b2ef 08 0103000000746561
                944c27e5 f3eb 0b 01060000004d4f4e444159""");
        assertThat(Codec.ofEvolvingRecord(Sample.class).name()).isEqualTo("evolving:Sample");
        assertThat(bytes(sample)).isEqualTo(recorded);
        assertThat(read(Sample.class, recorded)).isEqualTo(sample);
        Map.of(127, "7f", 128, "8001", 16_383, "ff7f", 16_384, "808001").forEach((length, varint) -> {
            Old.Line line = new Old.Line("x".repeat(length - 5));
            assertThat(bytes(line)).startsWith(hex("01" + ITEM + varint + "01"));
            assertThat(read(Old.Line.class, bytes(line))).isEqualTo(line);
        });
    }

    @Test
    void eachReleaseReadsWhatItKnowsOfRandomValues() {
        Random random = new Random(RunSeed.value());
        String seed = "seed " + RunSeed.value();
        for (int i = 0; i < Tier.of(100, 10_000); i++) {
            New.Order order = order(random);
            Old.Order old = older(order, random.nextLong());
            assertThat(read(New.Order.class, bytes(order))).as(seed).isEqualTo(order);
            assertThat(read(Old.Order.class, bytes(order))).as(seed).isEqualTo(older(order, 0));
            assertThat(read(New.Order.class, bytes(old))).as(seed).isEqualTo(newer(old));
            byte[] whole = bytes(order);
            assertThatIllegalArgumentException().as(seed)
                    .isThrownBy(() -> read(Old.Order.class, Arrays.copyOf(whole, random.nextInt(whole.length))));
        }
    }

    private static New.Order order(Random random) {
        List<New.Line> lines = IntStream.range(0, random.nextInt(4))
                .mapToObj(i -> new New.Line(random.nextInt(), i == 2 ? null : i + "é".repeat(random.nextInt(99)))).toList();
        return new New.Order(random.nextBoolean() ? null : order(random),
                random.nextBoolean() ? null : Optional.of("n".repeat(random.nextInt(300))), Map.of(random.nextInt(), Set.copyOf(lines)),
                lines, random.nextInt());
    }

    private static Old.Order older(New.Order order, long dropped) {
        List<Old.Line> lines = order.lines.stream().map(line -> new Old.Line(line.item)).toList();
        return new Old.Order(order.count, dropped, lines, Maps.toMap(order.parcels.keySet(), _ -> Set.copyOf(lines)),
                order.next == null ? null : older(order.next, dropped));
    }

    private static New.Order newer(Old.Order order) {
        List<New.Line> lines = order.lines.stream().map(line -> new New.Line(0, line.item)).toList();
        return new New.Order(order.next == null ? null : newer(order.next), Optional.empty(),
                Maps.toMap(order.parcels.keySet(), _ -> Set.copyOf(lines)), lines, order.count);
    }

    @Test
    void aMissingComponentIsEmptyOrZeroOrNull_unlessTheConstructorReplacesIt() {
        record None() { }
        record Few(None box) { }
        record Many(boolean flag, char letter, double real, Integer boxed, DayOfWeek day, None nested, Optional<String> note,
                Set<Long> set, Map<Long, Long> map, byte[] bytes, Box<List<Long>> box, String currency) {
            Many {
                currency = Objects.requireNonNullElse(currency, "EUR");
            }
        }
        assertThat(read(Many.class, bytes(new Few(new None())))).usingRecursiveComparison().isEqualTo(new Many(false, (char) 0, 0, null,
                null, null, Optional.empty(), Set.of(), Map.of(), new byte[0], new Box<>(List.of()), "EUR"));
    }

    @Test
    void anIncompatibleChangeIsRefusedByTheComponentsName() {
        record Ints(Box<List<Integer>> box) { }
        record Floats(Box<List<Float>> box) { }
        assertRefused(Floats.class, bytes(new Ints(new Box<>(List.of(1)))), "Floats.box: Box.content", "another type than list<Float>");
        enum Weekend { SUNDAY }
        record Any(DayOfWeek day) { }
        record Free(Weekend day) { }
        assertThat(read(Free.class, bytes(new Any(DayOfWeek.SUNDAY)))).isEqualTo(new Free(Weekend.SUNDAY));
        assertRefused(Free.class, bytes(new Any(DayOfWeek.MONDAY)), "Free.day", "no constant MONDAY");
        Set<New.Line> alike = Set.of(new New.Line(1, "tea"), new New.Line(2, "tea"));
        assertRefused(Old.Order.class, bytes(new New.Order(null, null, Map.of(1, alike), null, 0)), "Order.parcels", "twice");
        record Clash(int c17439, int c24164) { }
        assertThatIllegalArgumentException().isThrownBy(() -> bytes(new Clash(1, 2))).withMessageContainingAll("c17439", "c24164");
    }

    @Test
    void malformedBytesAreRefused() {
        Map.of("02" + ITEM + "0100" + ITEM + "0100", "out of order", "01" + ITEM + "020000", "its length", "01" + ITEM + "810000",
                "shortest", "01 00000000 0000 ffffffff0f", "exceeds", "808080808001", "more than 5", "0000", "follow")
                .forEach((digits, cause) -> assertRefused(Old.Line.class, hex(digits), "evolving:Line", cause));
    }

    @ParameterizedTest
    @EnumSource(names = {"ONE_SIDED", "CALLS"})
    void aReadModifyWriteKeepsWhatItsReleaseLacks_orIsRefused(AccessPath path) {
        List<New.Line> lines = List.of(new New.Line(5, "tea"), new New.Line(6, "jam"));
        New.Order inner = new New.Order(null, Optional.of("inner"), Map.of(), List.of(), 0);
        New.Order gift = new New.Order(inner, Optional.of("gift"), Map.of(1, Set.copyOf(lines)), lines, 1);
        UnaryOperator<Old.Order> count = order -> new Old.Order(2, 0, order.lines, order.parcels, order.next);
        Old.Order counted = count.apply(older(gift, 0));
        List<Consumer<RemoteHashMap<String, Old.Order>>> ways = List.of(map -> map.compute("ann", (_, order) -> count.apply(order)),
                map -> map.computeIfPresent("ann", (_, order) -> count.apply(order)), map -> map.merge("ann", counted, (_, next) -> next),
                map -> map.replace("ann", counted), map -> map.replace("ann", older(gift, 0), counted),
                map -> map.replaceAll((_, order) -> count.apply(order)), map -> map.entrySet().forEach(entry -> entry.setValue(counted)));
        try (Leasehold client = Leasehold.embedded()) {
            for (var pair : List.of(
                    Map.entry(client.map("map", Codec.UTF_8, OLD).path(path).open(), client.map("map", Codec.UTF_8, NEW).open()),
                    Map.entry(client.cache("cache", Codec.UTF_8, OLD).path(path).open().asMap(),
                            client.cache("cache", Codec.UTF_8, NEW).open().asMap()))) {
                for (var way : ways) {
                    pair.getValue().put("ann", gift);
                    way.accept(pair.getKey());
                    assertThat(pair.getValue().get("ann")).as("way %d", ways.indexOf(way))
                            .isEqualTo(new New.Order(inner, gift.note, gift.parcels, lines, 2));
                }
                Function<String, Old.Order> withLines = items -> new Old.Order(2, 0,
                        Stream.of(items.split(",", -1)).map(Old.Line::new).toList(), counted.parcels, counted.next);
                pair.getKey().replace("ann", withLines.apply("jam,salt,tea"));
                assertThatIllegalArgumentException().isThrownBy(() -> pair.getKey().replace("ann", withLines.apply("jam,salt,coffee")))
                        .withMessageContaining("would lose them");
                assertThat(pair.getValue().get("ann").lines).map(New.Line::grams).containsExactly(6, 0, 5);
            }
        }
    }

    @Test
    void theOrderedCodecKeepsTheOrderOfSetsAndMaps_andTheOtherReadsItsBytes() {
        record Menu(Map<String, Set<Integer>> courses) { }
        Menu menu = new Menu(ImmutableMap.of("soup", ImmutableSet.of(2, 3, 1), "ice", ImmutableSet.of(9, 8)));
        Codec<Menu> ordered = Codec.ofOrderedRecord(Menu.class);
        byte[] bytes = ArrayCodec.encode(ordered, menu);
        assertThat(bytes).endsWith(hex("ffffffff 0000 24 936e5cc5 1c000000 01000000 ffffffff 01000000 02000000" + "ffffffff".repeat(3)));
        assertThat(ordered.decode(MemorySegment.ofArray(bytes))).hasToString(menu.toString());
        assertThat(read(Menu.class, bytes)).isEqualTo(menu);
    }

    @ParameterizedTest
    @EnumSource(names = {"ONE_SIDED", "CALLS"})
    void releasesShareAMap_andCompareWhatTheyKnow(AccessPath path) {
        New.Order gift = new New.Order(null, Optional.of("gift"), Map.of(), List.of(), 1);
        Old.Order plain = new Old.Order(2, 7, List.of(), Map.of(), null);
        try (Leasehold client = Leasehold.embedded()) {
            Map<String, Old.Order> before = client.map("orders", Codec.UTF_8, OLD).path(path).open();
            Map<String, New.Order> after = client.map("orders", Codec.UTF_8, NEW).path(path).open();
            before.put("ann", plain);
            assertThat(after.replace("ann", gift, gift)).isFalse();
            assertThat(after.replace("ann", newer(plain), gift)).isTrue();
            assertThat(before.compute("ann", (_, order) -> order.equals(older(gift, 7)) ? plain : null)).isEqualTo(plain);
            assertThat(after.put("ann", gift).note()).contains("gift");

            Map<String, Retyped.Order> retyped = client.map("orders", Codec.UTF_8, Codec.ofEvolvingRecord(Retyped.Order.class))
                    .path(path).open();
            assertThatIllegalArgumentException().isThrownBy(() -> retyped.compute("ann", (_, _) -> new Retyped.Order(1)))
                    .withMessageContaining("Order.count");
            assertThat(before.remove("ann", older(gift, 0))).isTrue();

            for (Codec<?> keys : List.of(OLD, Codec.listOf(Codec.setOf(OLD)), Codec.mapOf(Codec.INT, OLD))) {
                assertThatIllegalArgumentException().isThrownBy(client.map("keyed", keys, Codec.INT)::open)
                        .withMessageContaining("use Codec.ofRecord for keys");
            }
        }
    }

    @Test
    void theKeysOfValuesThatCannotBeDecodedCanBeListed() {
        try (Leasehold own = Leasehold.embedded()) {
            own.map("damaged", Codec.INT, Codec.raw(Codec.LONG.name())).open().put(1, new byte[3]);
            assertThat(List.copyOf(own.map("damaged", Codec.INT, Codec.LONG).open().keySet())).containsExactly(1);
        }
    }
}
