package io.leasehold.tools;

import com.google.common.base.Preconditions;
import com.google.common.base.Utf8;
import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.util.HexFormat;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;

/// How the command line writes the values of one codec. Those of a codec that it does not know are hexadecimal, after `0x`.
///
/// @param codec the name of the codec
record Notation(String codec) {
    static final String KNOWN = "utf-8, bytes, int, long or uuid";
    private static final String HEX = "0x";
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    /// The notation of a new structure.
    static Notation ofNew(String codec) {
        Preconditions.checkArgument(Set.of("utf-8", "bytes", "int", "long", "uuid").contains(codec), "the codec '%s' is not %s", codec,
                KNOWN);
        return new Notation(codec);
    }

    Codec<byte[]> raw() {
        return Codec.raw(codec);
    }

    private boolean isText() {
        return codec.equals("utf-8") || codec.startsWith("json:");
    }

    byte[] parse(String text) {
        try {
            return switch (codec) {
                case "int" -> encode(Codec.INT, Integer.valueOf(text));
                case "long" -> encode(Codec.LONG, Long.valueOf(text));
                case "uuid" -> encode(Codec.UUID_16, UUID.fromString(UUID_TEXT.matcher(text).matches() ? text : ""));
                default -> isText() || (codec.equals("bytes") && !text.startsWith(HEX)) ? encode(Codec.UTF_8, text)
                        : HexFormat.of().parseHex(text.startsWith(HEX) ? text.substring(HEX.length()) : HEX);
            };
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("'" + text + "' is no value of the codec '" + codec + "'"
                    + (Set.of("int", "long", "uuid").contains(codec) ? "" : "; write its bytes as 0x and pairs of hexadecimal digits"), e);
        }
    }

    private static <T> byte[] encode(Codec<T> codec, T value) {
        byte[] bytes = new byte[codec.encodedBytes(value)];
        codec.encode(value, MemorySegment.ofArray(bytes));
        return bytes;
    }

    /// A number or a string. Bytes that are no value of the codec are hexadecimal.
    Object show(byte[] bytes) {
        MemorySegment stored = MemorySegment.ofArray(bytes);
        return switch (codec) {
            case String _ when isText() && Utf8.isWellFormed(bytes) -> Codec.UTF_8.decode(stored);
            case String _ when codec.equals("int") && bytes.length == Integer.BYTES -> Codec.INT.decode(stored);
            case String _ when codec.equals("long") && bytes.length == Long.BYTES -> Codec.LONG.decode(stored);
            case String _ when codec.equals("uuid") && bytes.length == 2 * Long.BYTES -> Codec.UUID_16.decode(stored).toString();
            default -> HEX + HexFormat.of().formatHex(bytes);
        };
    }
}
