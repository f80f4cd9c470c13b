package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;

import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DayOfWeek;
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
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What the codecs of records and collections read of values that other clients have stored.
final class CodecDecoders {
    private static final int DEPTH_MAX = 64;

    record Scalars(boolean flag, byte tiny, short small, char letter, int number, @Nullable Long boxed, float single, double real,
            String text, UUID id, BigInteger big, BigDecimal decimal, DayOfWeek constant) {
    }

    record Times(Instant instant, Duration duration, Period period, LocalDate date, LocalTime time, LocalDateTime local, ZoneOffset offset,
            ZoneId zone, OffsetTime offsetTime, OffsetDateTime offsetDateTime, ZonedDateTime zoned, Year year, YearMonth month,
            MonthDay day) {
    }

    @SuppressWarnings("ArrayRecordComponent") // Only the encodings are compared.
    record Containers(byte[] bytes, int[][] rows, List<String> list, Set<Set<Short>> sets, Map<String, Optional<Link>> map) {
    }

    record Link(@Nullable Link next) {
    }

    record Earlier(int count, String dropped, Set<Link> links) {
    }

    record Later(Set<Link> links, Optional<String> note, Map<DayOfWeek, List<Earlier>> history, int count) {
    }

    private CodecDecoders() {
    }

    static List<Decoder> all() {
        ZonedDateTime time = ZonedDateTime.of(2024, 2, 29, 1, 2, 3, 4, ZoneId.of("Europe/Paris"));
        Link deepest = new Link(null);
        for (int depth = 1; depth < DEPTH_MAX; depth++) {
            deepest = new Link(deepest);
        }
        return List.of(
                of("codec of a record of scalars", Codec.ofRecord(Scalars.class), new Scalars(true, (byte) 1, (short) 2, 'c', 3, 4L,
                        Float.NaN, Double.NaN, "zoë", new UUID(5, 6), BigInteger.valueOf(300), new BigDecimal("-7.50"), DayOfWeek.MONDAY)),
                of("codec of a record of times", Codec.ofRecord(Times.class), new Times(time.toInstant(), Duration.ofMillis(-1),
                        Period.of(1, 2, 3), time.toLocalDate(), time.toLocalTime(), time.toLocalDateTime(), time.getOffset(),
                        ZoneId.of("UTC+01:00"), time.toOffsetDateTime().toOffsetTime(), time.toOffsetDateTime(), time, Year.from(time),
                        YearMonth.from(time), MonthDay.from(time))),
                of("codec of a record of containers", Codec.ofRecord(Containers.class), new Containers(new byte[2], new int[][] {{1}, {}},
                        List.of("a", ""), Set.of(Set.of(), Set.of((short) 1, (short) 2)),
                        Map.of("a", Optional.empty(), "b", Optional.of(new Link(null))))),
                of("codec of nested records", Codec.ofRecord(Link.class), deepest),
                evolving(),
                of("codec of a list", Codec.listOf(Codec.listOf(Codec.UTF_8)), List.of(List.of("zoë", ""), List.of())),
                // The second seed is out of order, and the third has an element with a surplus byte.
                of("codec of a set", Codec.setOf(Codec.INT), Set.of(1, 2, -1), "0200000004000000020000000400000001000000",
                        "01000000050000000100000000"),
                of("codec of a map", Codec.mapOf(Codec.UUID_16, Codec.LONG), Map.of(new UUID(1, 2), 3L, new UUID(4, 5), 6L)));
    }

    /// A value has a form for each release, so it need only survive being written again.
    private static Decoder evolving() {
        Codec<Later> codec = Codec.ofEvolvingRecord(Later.class);
        Earlier earlier = new Earlier(1, "x".repeat(130), Set.of(new Link(null), new Link(new Link(null))));
        Later later = new Later(Set.of(), Optional.of("zoë"), Map.of(DayOfWeek.MONDAY, List.of(earlier)), 2);
        return new Decoder("codec of an evolving record", bytes -> decoded(codec, bytes).ifPresent(value -> promise(
                decoded(codec, encoded(codec, value)).equals(Optional.of(value)), "a value comes back, and this does not: " + value)),
                List.of(encoded(codec, later), encoded(Codec.ofEvolvingRecord(Earlier.class), earlier)));
    }

    private static <T> Decoder of(String name, Codec<T> codec, T seed, String... hexSeeds) {
        return new Decoder(name, bytes -> value(codec, bytes),
                Stream.concat(Stream.of(encoded(codec, seed)), Stream.of(hexSeeds).map(HexFormat.of()::parseHex)).toList());
    }

    static <T> byte[] encoded(Codec<T> codec, T value) {
        byte[] bytes = new byte[codec.encodedBytes(value)];
        codec.encode(value, MemorySegment.ofArray(bytes));
        return bytes;
    }

    /// A map would list a key of a second form, and then neither find nor remove it.
    private static <T> void value(Codec<T> codec, byte[] bytes) {
        decoded(codec, bytes).ifPresent(
                value -> promise(Arrays.equals(encoded(codec, value), bytes), "each value has one form, and this has two: " + value));
    }

    private static <T> Optional<T> decoded(Codec<T> codec, byte[] bytes) {
        try {
            return Optional.of(codec.decode(MemorySegment.ofArray(bytes)));
        } catch (IllegalArgumentException e) {
            promise(String.valueOf(e.getMessage()).contains(codec.name()), "a refusal names the codec, and this does not: " + e);
            return Optional.empty();
        }
    }
}
