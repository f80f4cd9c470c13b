package io.leasehold.structures;

import com.google.common.base.Preconditions;
import com.google.common.base.Utf8;
import com.google.common.collect.Maps;
import com.google.common.primitives.Primitives;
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
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The forms of the JDK's types that hold no other value.
final class ScalarForms {
    private static final Map<Class<?>, Form> FORMS = new HashMap<>();

    static {
        add(Boolean.class, (value, out) -> out.putBoolean(value), Form::readFlag);
        add(Byte.class, (value, out) -> out.putByte(value), CodecInput::getByte);
        add(Short.class, (value, out) -> putShort(value, out), ScalarForms::getShort);
        add(Character.class, (value, out) -> putShort((short) value.charValue(), out), in -> (char) getShort(in));
        add(Integer.class, (value, out) -> out.putInt(value), CodecInput::getInt);
        add(Long.class, (value, out) -> out.putLong(value), CodecInput::getLong);
        // All NaNs are equal, so they get the same bits.
        add(Float.class, (value, out) -> out.putInt(Float.floatToIntBits(value)), ScalarForms::getFloat);
        add(Double.class, (value, out) -> out.putLong(Double.doubleToLongBits(value)), ScalarForms::getDouble);
        add(byte[].class, (value, out) -> out.putBytes(value), CodecInput::getBytes);
        add(String.class, ScalarForms::putText, ScalarForms::getText);
        add(UUID.class, (value, out) -> out.putLong(value.getMostSignificantBits()).putLong(value.getLeastSignificantBits()),
                in -> new UUID(in.getLong(), in.getLong()));
        add(BigInteger.class, (value, out) -> out.putBytes(value.toByteArray()), ScalarForms::getBig);
        add(BigDecimal.class, (value, out) -> out.putBytes(value.unscaledValue().toByteArray()).putInt(value.scale()),
                in -> new BigDecimal(getBig(in), in.getInt()));
        addTimes();
    }

    private ScalarForms() {
    }

    private static void addTimes() {
        add(Instant.class, ScalarForms::putInstant, ScalarForms::getInstant);
        add(Duration.class, (value, out) -> out.putLong(value.getSeconds()).putInt(value.getNano()),
                in -> Duration.ofSeconds(in.getLong(), getNanos(in)));
        add(Period.class, (value, out) -> out.putInt(value.getYears()).putInt(value.getMonths()).putInt(value.getDays()),
                in -> Period.of(in.getInt(), in.getInt(), in.getInt()));
        add(LocalDate.class, (value, out) -> out.putLong(value.toEpochDay()), in -> LocalDate.ofEpochDay(in.getLong()));
        add(LocalTime.class, (value, out) -> out.putLong(value.toNanoOfDay()), in -> LocalTime.ofNanoOfDay(in.getLong()));
        add(LocalDateTime.class, (value, out) -> putInstant(value.toInstant(ZoneOffset.UTC), out),
                in -> LocalDateTime.ofInstant(getInstant(in), ZoneOffset.UTC));
        add(ZoneOffset.class, (value, out) -> out.putInt(value.getTotalSeconds()), ScalarForms::getOffset);
        add(ZoneId.class, (value, out) -> putText(value.getId(), out), ScalarForms::getZone);
        add(OffsetTime.class, (value, out) -> out.putLong(value.toLocalTime().toNanoOfDay()).putInt(value.getOffset().getTotalSeconds()),
                in -> OffsetTime.of(LocalTime.ofNanoOfDay(in.getLong()), getOffset(in)));
        add(OffsetDateTime.class, (value, out) -> putInstant(value.toInstant(), out).putInt(value.getOffset().getTotalSeconds()),
                in -> OffsetDateTime.ofInstant(getInstant(in), getOffset(in)));
        add(ZonedDateTime.class, (value, out) -> putText(value.getZone().getId(), putInstant(value.toInstant(), out)),
                in -> ZonedDateTime.ofInstant(getInstant(in), getZone(in)));
        add(Year.class, (value, out) -> out.putInt(value.getValue()), in -> Year.of(in.getInt()));
        add(YearMonth.class, (value, out) -> out.putInt(value.getYear()).putByte((byte) value.getMonthValue()),
                in -> YearMonth.of(in.getInt(), in.getByte()));
        add(MonthDay.class, (value, out) -> out.putByte((byte) value.getMonthValue()).putByte((byte) value.getDayOfMonth()),
                in -> MonthDay.of(in.getByte(), in.getByte()));
    }

    private static <T> void add(Class<T> type, BiConsumer<T, CodecOutput> writer, Function<CodecInput, T> reader) {
        FORMS.put(type, Form.of(type.getSimpleName(), type, writer, reader));
        Class<T> primitive = Primitives.unwrap(type);
        FORMS.put(primitive, Form.of(primitive.getSimpleName(), type, writer, reader));
    }

    static @Nullable Form of(Class<?> type) {
        return FORMS.get(type);
    }

    static Map<Class<?>, Codec<?>> codecs() {
        return Map.copyOf(Maps.transformValues(Maps.filterKeys(FORMS, type -> !type.isPrimitive()), form -> form.toCodec()));
    }

    static void putShort(short value, CodecOutput out) {
        out.putByte((byte) value).putByte((byte) (value >> Byte.SIZE));
    }

    static short getShort(CodecInput in) {
        return (short) (Byte.toUnsignedInt(in.getByte()) | in.getByte() << Byte.SIZE);
    }

    /// Refuses an unpaired surrogate, which UTF-8 would turn into a question mark.
    static void putText(String text, CodecOutput out) {
        int _ = Codec.UTF_8.encodedBytes(text);
        out.putString(text);
    }

    static String getText(CodecInput in) {
        byte[] bytes = in.getBytes();
        Preconditions.checkArgument(Utf8.isWellFormed(bytes), "a string is no UTF-8");
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private static CodecOutput putInstant(Instant value, CodecOutput out) {
        return out.putLong(value.getEpochSecond()).putInt(value.getNano());
    }

    private static Instant getInstant(CodecInput in) {
        return Instant.ofEpochSecond(in.getLong(), getNanos(in));
    }

    /// The JDK accepts several forms of some values. A map would list a key of a second form, and then neither find nor remove it.
    private static <T> T canonical(T value, boolean isCanonical) {
        Preconditions.checkArgument(isCanonical, "a number or a time is not in its canonical form");
        return value;
    }

    private static float getFloat(CodecInput in) {
        int bits = in.getInt();
        return canonical(Float.intBitsToFloat(bits), Float.floatToIntBits(Float.intBitsToFloat(bits)) == bits);
    }

    private static double getDouble(CodecInput in) {
        long bits = in.getLong();
        return canonical(Double.longBitsToDouble(bits), Double.doubleToLongBits(Double.longBitsToDouble(bits)) == bits);
    }

    private static BigInteger getBig(CodecInput in) {
        byte[] bytes = in.getBytes();
        BigInteger value = new BigInteger(bytes);
        return canonical(value, bytes.length == value.bitLength() / Byte.SIZE + 1);
    }

    private static int getNanos(CodecInput in) {
        int nanos = in.getInt();
        return canonical(nanos, nanos >= 0 && nanos < 1_000_000_000);
    }

    private static ZoneId getZone(CodecInput in) {
        String id = getText(in);
        ZoneId zone = ZoneId.of(id);
        return canonical(zone, zone.getId().equals(id));
    }

    private static ZoneOffset getOffset(CodecInput in) {
        return ZoneOffset.ofTotalSeconds(in.getInt());
    }
}
