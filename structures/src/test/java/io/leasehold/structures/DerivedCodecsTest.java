package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.io.Resources;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.testkit.RunSeed;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The codecs of records, lists, sets and maps. Their names and bytes are a stored format; each line of the file has those of one sample.
@SuppressWarnings({"SameNameButDifferent", "NullOptional"}) // Versions of a type share its name, and any component may be null.
final class DerivedCodecsTest implements RunSeed.Reported {
    private static final ZoneId PARIS = ZoneId.of("Europe/Paris");
    private static final ZoneOffset PLUS_ONE = ZoneOffset.ofHours(1);
    private static final LocalDateTime LOCAL = LocalDateTime.of(1970, 1, 2, 0, 0, 0, 5);
    private static final Codec<Order> ORDERS = Codec.ofRecord(Order.class);
    private static final Codec<Tree> TREES = Codec.ofRecord(Tree.class);

    private enum Colour { RED, GREEN { } }

    private record Scalars(boolean z, byte b, short s, char c, int i, long l, float f, double d, Integer boxed, String text, UUID id,
            BigInteger big, BigDecimal price) { }

    private record Times(Instant instant, Duration duration, Period period, LocalDate date, LocalTime time, LocalDateTime local,
            ZoneOffset offset, ZoneId zone, OffsetTime offsetTime, OffsetDateTime at, ZonedDateTime zoned, Year year, YearMonth month,
            MonthDay day) { }

    private record Box<T>(T content) { }

    private record Order(Colour colour, List<String> lines, Set<Integer> tags, Map<String, List<Long>> counts, Optional<String> note,
            Box<String> box) { }

    @SuppressWarnings("ArrayRecordComponent") // The test compares the contents.
    private record Rows(byte[] bytes, int[][] cells, Box<Long>[] boxes) { }

    private record Tree(Set<Tree> children) { }

    private record Sample<T>(Codec<T> codec, T value) {
        byte[] bytes() {
            return ArrayCodec.encode(codec, value);
        }

        void checkRoundTrip() {
            assertThat(decode(codec, bytes())).usingRecursiveComparison().isEqualTo(value);
        }
    }

    @SuppressWarnings("unchecked") // Java has no literal for a generic array.
    private static List<Sample<?>> samples() {
        return List.of(
                sample(new Scalars(true, (byte) -2, (short) -300, (char) 0xfffe, 4, 5, 1.5f, -2.5, 6, "é", new UUID(7, 8),
                        BigInteger.valueOf(256), new BigDecimal("1.50"))),
                sample(new Times(Instant.ofEpochSecond(1, 2), Duration.ofSeconds(-3, 4), Period.of(1, 2, 3), LOCAL.toLocalDate(),
                        LOCAL.toLocalTime(), LOCAL, PLUS_ONE, PARIS, LOCAL.toLocalTime().atOffset(PLUS_ONE), LOCAL.atOffset(PLUS_ONE),
                        LOCAL.atZone(PARIS), Year.of(2026), YearMonth.of(2026, 2), MonthDay.of(2, 29))),
                sample(new Order(Colour.GREEN, Arrays.asList("a", null), Set.of(1, 256), Map.of("k", List.of(9L)), Optional.empty(),
                        new Box<>("x"))),
                sample(new Rows(new byte[] {1}, new int[][] {{2}, null}, (Box<Long>[]) new Box<?>[] {new Box<>(3L)})),
                sample(chain(2)),
                new Sample<>(Codec.listOf(Codec.UTF_8), List.of("b", "")),
                new Sample<>(Codec.setOf(Codec.INT), ImmutableSet.of(1, 256)),
                new Sample<>(Codec.mapOf(Codec.UTF_8, Codec.LONG), ImmutableMap.of("b", 1L, "a", 2L)),
                new Sample<>(Codec.listOf(Codec.raw("n".repeat(60))), List.of()));
    }

    @SuppressWarnings("unchecked") // A record's class is final.
    private static <R extends Record> Sample<R> sample(R value) {
        return new Sample<>(Codec.ofRecord((Class<R>) value.getClass()), value);
    }

    private static <T> T decode(Codec<T> codec, byte[] bytes) {
        return codec.decode(MemorySegment.ofArray(bytes));
    }

    private static Tree chain(int depth) {
        return new Tree(depth == 1 ? Set.of() : Set.of(chain(depth - 1)));
    }

    @Test
    void namesAndBytesAreTheRecordedOnes() throws IOException {
        assertThat(samples().stream().map(sample -> sample.codec.name() + " " + HexFormat.of().formatHex(sample.bytes())))
                .containsExactlyElementsOf(Resources.readLines(getClass().getResource("/derived-codecs-1.txt"), StandardCharsets.UTF_8));
        samples().forEach(Sample::checkRoundTrip);
    }

    @Test
    void extremesAndNullsComeBack() {
        ZonedDateTime repeatedHour = LocalDateTime.of(2026, 10, 25, 2, 30).atZone(PARIS).withLaterOffsetAtOverlap();
        for (Record value : List.<Record>of(new Order(null, null, null, null, null, null),
                new Scalars(false, Byte.MIN_VALUE, Short.MIN_VALUE, '\0', -1, Long.MIN_VALUE, Float.NaN, -0.0, null, "😀", null,
                        BigInteger.TEN.pow(99).negate(), new BigDecimal("1E+9")),
                new Times(Instant.MAX, Duration.ofSeconds(Long.MAX_VALUE, 999_999_999), Period.ZERO, LocalDate.MAX, LocalTime.MAX,
                        LocalDateTime.MAX, ZoneOffset.MAX, ZoneOffset.UTC, OffsetTime.MAX, OffsetDateTime.MAX, repeatedHour, null, null,
                        null),
                new Times(Instant.MIN, Duration.ofSeconds(Long.MIN_VALUE), null, LocalDate.MIN, LocalTime.MIN, LocalDateTime.MIN,
                        ZoneOffset.MIN, null, OffsetTime.MIN, OffsetDateTime.MIN, null, Year.of(Year.MIN_VALUE), null, null))) {
            Sample<Record> sample = sample(value);
            assertThat(decode(sample.codec, sample.bytes())).isEqualTo(value);
        }
    }

    @Test
    void genericRecordsMayNestAndRecur() {
        record Link<T>(T head, Link<T> tail, List<Box<T>> more) { }
        record Holder(Link<Box<Box<Colour>>> links) { }
        Box<Box<Colour>> red = new Box<>(new Box<>(Colour.RED));
        sample(new Holder(new Link<>(red, new Link<>(null, null, List.of(new Box<>(red))), List.of()))).checkRoundTrip();
    }

    @Test
    void randomValuesComeBack_andEqualOnesHaveEqualBytes() {
        Random random = new Random(RunSeed.value());
        for (int i = 0; i < 300; i++) {
            long contents = random.nextLong();
            Order order = order(new Random(contents), random);
            Order shuffled = order(new Random(contents), random);
            byte[] bytes = ArrayCodec.encode(ORDERS, order);
            assertThat(decode(ORDERS, bytes)).as("seed %d", RunSeed.value()).isEqualTo(order).isEqualTo(shuffled);
            assertThat(ArrayCodec.encode(ORDERS, shuffled)).as("seed %d", RunSeed.value()).isEqualTo(bytes);
        }
        record Real(double value) { }
        assertThat(sample(new Real(Double.longBitsToDouble(-1))).bytes()).isEqualTo(sample(new Real(Double.NaN)).bytes());
    }

    private static Order order(Random contents, Random sequence) {
        Supplier<String> text = () -> Character.toString(contents.nextInt(0xd000)).repeat(contents.nextInt(3));
        List<Integer> tags = some(contents, contents::nextInt);
        Map<String, List<Long>> counts = new LinkedHashMap<>();
        some(contents, text).forEach(key -> counts.put(key, contents.nextBoolean() ? null : some(contents, contents::nextLong)));
        List<String> keys = new ArrayList<>(counts.keySet());
        Collections.shuffle(tags, sequence);
        Collections.shuffle(keys, sequence);
        keys.forEach(key -> counts.put(key, counts.remove(key)));
        return new Order(Colour.values()[contents.nextInt(2)], some(contents, text), new LinkedHashSet<>(tags), counts,
                Optional.of(text.get()).filter(note -> !note.isEmpty()), new Box<>(text.get()));
    }

    private static <T> List<T> some(Random random, Supplier<T> element) {
        return new ArrayList<>(Stream.generate(() -> random.nextInt(5) == 0 ? null : element.get()).limit(random.nextInt(7)).toList());
    }

    @Test
    void damagedBytesAreRefusedByTheCodecsName_orMeanAnotherValue() {
        for (Sample<?> sample : samples()) {
            byte[] whole = sample.bytes();
            assertThatIllegalArgumentException().isThrownBy(() -> decode(sample.codec, Arrays.copyOf(whole, whole.length + 1)));
            for (int at = 0; at < whole.length; at++) {
                byte[] cut = Arrays.copyOf(whole, at);
                assertThatIllegalArgumentException().isThrownBy(() -> decode(sample.codec, cut)).withMessageContaining(sample.codec.name());
                // In a count's last byte these make it huge or negative.
                for (int damage : new int[] {0x7f, 0xff}) {
                    byte[] changed = whole.clone();
                    changed[at] = (byte) damage;
                    assertThat(catchThrowable(() -> decode(sample.codec, changed)))
                            .matches(thrown -> thrown == null || thrown instanceof IllegalArgumentException);
                }
            }
        }
        byte[] twice = ArrayCodec.encode(Codec.listOf(Codec.INT), List.of(1, 1));
        assertThatIllegalArgumentException().isThrownBy(() -> decode(Codec.setOf(Codec.INT), twice)).withMessageContaining("twice");
    }

    @Test
    void recordsNestUpToTheLimit() {
        assertThat(decode(TREES, ArrayCodec.encode(TREES, chain(64)))).isEqualTo(chain(64));
        assertThatIllegalArgumentException().isThrownBy(() -> TREES.encodedBytes(chain(65))).withMessageContaining("deeper than 64");
        for (int depth : new int[] {65, 100_000}) {
            byte[] deep = HexFormat.of().parseHex("010100000001".repeat(depth - 1) + "0100000000");
            assertThatIllegalArgumentException().isThrownBy(() -> decode(TREES, deep)).withMessageContaining("deeper than 64");
        }
        record Growing<T>(Growing<List<T>> next) { }
        record Endless(Growing<String> first) { }
        assertThatIllegalArgumentException().isThrownBy(() -> Codec.ofRecord(Endless.class)).withMessageContaining("deeper than 64");
    }

    @Test
    void whatCannotBeStoredIsNamed() {
        record Anything(Object part) { }
        record Vague(List<? extends Number> part) { }
        record Unknown(Box<?> part) { }
        Map.of(Anything.class, "Anything.part", Vague.class, "Vague.part", Unknown.class, "Box.content", Box.class, "Box.content").forEach(
                (type, place) -> assertThatIllegalArgumentException().isThrownBy(() -> Codec.ofRecord(type)).withMessageContaining(place));
        record Text(String text) { }
        assertThatIllegalArgumentException().isThrownBy(sample(new Text("\ud800"))::bytes).withMessageContaining("surrogate");
    }

    @Test
    void aChangedShapeIsRefusedWhenTheStructureIsOpened() {
        List<Supplier<Class<? extends Record>>> changes = List.of(() -> {
            record Point(int y, int x) { }
            return Point.class;
        }, () -> {
            record Point(int x, float y) { }
            return Point.class;
        }, () -> {
            record Point(int x, Integer y) { }
            return Point.class;
        }, () -> {
            record Point(int x, int y, int z) { }
            return Point.class;
        });
        record Point(int x, int y) { }
        Codec<Point> stored = Codec.ofRecord(Point.class);
        try (Leasehold client = Leasehold.embedded()) {
            client.map("map", stored, stored).open().put(new Point(1, 2), new Point(3, 4));
            client.queue("queue", stored).open().add(new Point(5, 6));
            for (Supplier<Class<? extends Record>> change : changes) {
                Codec<?> other = Codec.ofRecord(change.get());
                Stream.<Runnable>of(client.map("map", other, stored)::open, client.map("map", stored, other)::open,
                        client.queue("queue", other)::open).forEach(open -> assertThatIllegalArgumentException().isThrownBy(open::run)
                        .withMessageContainingAll(stored.name(), other.name()));
            }
            assertThat(client.map("map", Codec.ofRecord(Point.class), Codec.raw(stored.name())).open().get(new Point(1, 2)))
                    .containsExactly(3, 0, 0, 0, 4, 0, 0, 0);
        }
    }

    @Test
    void anEnumMayGainConstants_andAnUnknownOneIsRefused() {
        record Paint(Colour colour) { }
        Codec<Paint> old = Codec.ofRecord(Paint.class);
        Sample<Later.Paint> green = sample(new Later.Paint(Later.Colour.GREEN));
        assertThat(green.codec.name()).isEqualTo(old.name());
        assertThat(decode(old, green.bytes())).isEqualTo(new Paint(Colour.GREEN));
        assertThatIllegalArgumentException().isThrownBy(() -> decode(old, sample(new Later.Paint(Later.Colour.BLUE)).bytes()))
                .withMessageContaining("no constant BLUE");
    }

    private interface Later {
        enum Colour { GREEN, BLUE }

        record Paint(Colour colour) { }
    }
}
