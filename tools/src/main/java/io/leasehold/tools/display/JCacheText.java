package io.leasehold.tools.display;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Shows a key or a value of a JCache without declared types. `TaggedObjects` describes the format.
record JCacheText(RecordText records) {
    /// In the order of their codes.
    private enum Tag { NULL, SCALAR, ENUM, RECORD, LIST, SET, MAP, SERIALIZED, SPRING_KEY, SPRING_NULL }

    @SuppressWarnings("EnumOrdinal") // The order is that of the stored format.
    String of(ByteBuffer in, int depth) throws IOException {
        return switch (Tag.values()[in.get()]) {
            case NULL, SPRING_NULL -> "null";
            case SCALAR -> Literals.scalar(nextText(in), next(in));
            case ENUM -> Literals.simpleName(nextText(in)) + "." + nextText(in);
            case RECORD -> Literals.simpleName(nextText(in))
                    + (nextText(in).startsWith(StoredText.EVOLVING) ? records.of(next(in)) : "(" + Literals.of(next(in)) + ")");
            case LIST -> elements(in, depth);
            case SET -> "Set" + elements(in, depth);
            case MAP -> "Map" + elements(in, depth);
            case SERIALIZED -> SerializedText.of(next(in), false);
            case SPRING_KEY -> "SimpleKey" + elements(in, depth);
        };
    }

    private String elements(ByteBuffer in, int depth) throws IOException {
        List<String> elements = new ArrayList<>();
        while (in.hasRemaining()) {
            elements.add(of(ByteBuffer.wrap(next(in)), Literals.deeper(depth)));
        }
        return Literals.list(elements);
    }

    private static byte[] next(ByteBuffer in) {
        return Literals.take(in, in.getInt());
    }

    private static String nextText(ByteBuffer in) {
        return new String(next(in), UTF_8);
    }
}
