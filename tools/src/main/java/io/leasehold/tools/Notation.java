package io.leasehold.tools;

import com.google.common.base.Ascii;
import com.google.common.base.Preconditions;
import com.google.common.base.Utf8;
import io.leasehold.structures.Codec;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.StructureInfo;
import io.leasehold.tools.display.StoredText;
import io.leasehold.tools.display.Terminal;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// How the command line writes the values of one codec. Those of a codec that it does not know are hexadecimal, after `0x`.
///
/// @param codec the name of the codec
/// @param components the names that the components of its records may have
record Notation(String codec, List<String> components) {
    static final String KNOWN = "utf-8, bytes, int, long or uuid";
    static final String HEX = "0x";
    private static final int ECHO_CHARS_MAX = 80;
    private static final String ORDERED = "ordered-";
    private static final Map<String, Integer> LENGTHS = Map.of("int", 4, "long", 8, "double", 8, "uuid", 16);
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    Notation(String codec) {
        this(codec, List.of());
    }

    /// The notation of a new structure.
    static Notation ofNew(String codec) {
        Preconditions.checkArgument(Set.of("utf-8", "bytes", "int", "long", "uuid").contains(codec), "the codec '%s' is not %s", codec,
                KNOWN);
        return new Notation(codec);
    }

    /// The notation of a structure's values or elements.
    static Notation ofValues(StructureInfo info, @Nullable List<String> components) {
        return new Notation(info.codecs().getLast(), components == null ? List.of() : components.stream().map(String::strip).toList());
    }

    /// The notation of the keys of a new sorted map.
    Notation ordered() {
        return new Notation(ORDERED + (codec.equals("utf-8") ? "string" : codec));
    }

    Codec<byte[]> raw() {
        return Codec.raw(codec);
    }

    private boolean isBytes() {
        return codec.equals("bytes") || codec.equals("ordered-bytes");
    }

    boolean hasFixedLength() {
        return length() > 0;
    }

    boolean isNumber() {
        return hasFixedLength() && !codec.endsWith("uuid");
    }

    private boolean isText() {
        return codec.equals("utf-8") || codec.startsWith("json:");
    }

    /// Whether `text` shows an object, which [#parse] cannot encode.
    boolean needsSearch(String text) {
        return StoredText.knows(codec) && !text.startsWith(HEX);
    }

    byte[] parse(String text) {
        try {
            return switch (codec) {
                case "int" -> encode(Codec.INT, Integer.valueOf(text));
                case "long" -> encode(Codec.LONG, Long.valueOf(text));
                case "uuid" -> encode(Codec.UUID_16, uuid(text));
                case "ordered-string" -> KeyOrder.STRING.encode(text);
                case "ordered-int" -> KeyOrder.INT.encode(Integer.valueOf(text));
                case "ordered-long" -> KeyOrder.LONG.encode(Long.valueOf(text));
                case "ordered-double" -> KeyOrder.DOUBLE.encode(Double.valueOf(text));
                case "ordered-uuid" -> KeyOrder.UUID_16.encode(uuid(text));
                case "ordered-bytes" -> new Notation("bytes").parse(text);
                default -> isText() || (codec.equals("bytes") && !text.startsWith(HEX)) ? encode(Codec.UTF_8, text)
                        : HexFormat.of().parseHex(text.startsWith(HEX) ? text.substring(HEX.length()) : HEX);
            };
        } catch (IllegalArgumentException e) {
            String start = Ascii.truncate(text, ECHO_CHARS_MAX, "...");
            throw new IllegalArgumentException("'" + start + "' is no value of the codec '" + codec + "'"
                    + (length() > 0 ? "" : "; write its bytes as 0x and pairs of hexadecimal digits"), e);
        }
    }

    private static UUID uuid(String text) {
        return UUID.fromString(UUID_TEXT.matcher(text).matches() ? text : "");
    }

    /// How long each value is; 0 if that varies.
    private int length() {
        return LENGTHS.getOrDefault(codec.substring(codec.startsWith(ORDERED) ? ORDERED.length() : 0), 0);
    }

    boolean isValue(byte[] bytes) {
        return isText() ? Utf8.isWellFormed(bytes) : length() == 0 || length() == bytes.length;
    }

    private static <T> byte[] encode(Codec<T> codec, T value) {
        byte[] bytes = new byte[codec.encodedBytes(value)];
        codec.encode(value, MemorySegment.ofArray(bytes));
        return bytes;
    }

    DisplayedValue show(byte[] value) {
        return show(value, Terminal::isProse);
    }

    /// Bytes appear as text only if that needs no escapes, so that it can be typed back.
    DisplayedValue showKey(byte[] key) {
        return show(key, text -> Terminal.quoted(text).strip().equals(text) && !text.startsWith("-"));
    }

    /// A text that begins with `0x` would be taken for other bytes.
    private DisplayedValue show(byte[] bytes, Predicate<String> isReadable) {
        Object field = field(bytes);
        return new DisplayedValue(field, () -> (isBytes() ? asText(bytes).filter(isReadable) : StoredText.of(codec, bytes, components))
                .filter(text -> !text.isEmpty() && !text.startsWith(HEX)).orElseGet(field::toString));
    }

    private static Optional<String> asText(byte[] bytes) {
        return Optional.of(bytes).filter(Utf8::isWellFormed).map(text -> new String(text, StandardCharsets.UTF_8));
    }

    /// A number or a string. Bytes that are no value of the codec are hexadecimal.
    private Object field(byte[] bytes) {
        MemorySegment stored = MemorySegment.ofArray(bytes);
        return switch (isValue(bytes) ? isText() ? "utf-8" : codec : "bytes") {
            case "utf-8" -> Codec.UTF_8.decode(stored);
            case "int" -> Codec.INT.decode(stored);
            case "long" -> Codec.LONG.decode(stored);
            case "uuid" -> Codec.UUID_16.decode(stored).toString();
            case "ordered-string" -> KeyOrder.STRING.decode(bytes);
            case "ordered-int" -> KeyOrder.INT.decode(bytes);
            case "ordered-long" -> KeyOrder.LONG.decode(bytes);
            // JSON has no number for NaN and the infinities.
            case "ordered-double" -> KeyOrder.DOUBLE.decode(bytes).toString();
            case "ordered-uuid" -> KeyOrder.UUID_16.decode(bytes).toString();
            default -> HEX + HexFormat.of().formatHex(bytes);
        };
    }
}
