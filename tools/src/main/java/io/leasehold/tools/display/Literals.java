package io.leasehold.tools.display;

import com.google.common.base.Preconditions;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The notation and the limits that all stored forms share.
final class Literals {
    static final int BYTES_MAX = 1 << 20;
    private static final int DEPTH_MAX = 64;
    private static final Map<String, Codec<?>> SCALARS = Maps.uniqueIndex(Codec.scalars().values(), Codec::name);

    private Literals() {
    }

    /// Shows the type too, since 7, 7L and "7" are different keys. A backslash before a quote would be doubled in the output.
    static String of(Object value) {
        return switch (value) {
            case String text -> '"' + text.replace("\"", "\"\"") + '"';
            case Integer _, Boolean _, Double _ -> value.toString();
            case Long number -> number + "L";
            case byte[] bytes -> "0x" + HexFormat.of().formatHex(bytes);
            default -> value.getClass().getSimpleName() + "(" + value + ")";
        };
    }

    static String scalar(String type, byte[] bytes) {
        return of(Objects.requireNonNull(SCALARS.get(type)).decode(MemorySegment.ofArray(bytes)));
    }

    static String list(List<String> elements) {
        return "[" + String.join(", ", elements) + "]";
    }

    /// @param parts each key, followed by its value
    static String pairs(List<String> parts) {
        return "{" + String.join(", ", Lists.transform(Lists.partition(parts, 2), pair -> pair.get(0) + "=" + pair.get(1))) + "}";
    }

    static String simpleName(String className) {
        return className.substring(Math.max(className.lastIndexOf('.'), className.lastIndexOf('$')) + 1);
    }

    static byte[] take(ByteBuffer in, int length) {
        byte[] bytes = new byte[Objects.checkIndex(length, in.remaining() + 1)];
        in.get(bytes);
        return bytes;
    }

    static int deeper(int depth) {
        Preconditions.checkArgument(depth < DEPTH_MAX, "the value nests too deep");
        return depth + 1;
    }
}
