package io.leasehold.tools.display;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Preconditions;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Primitives;
import io.leasehold.structures.Codec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Shows an evolving record. Its bytes have only digests of each component's name and type, so this compares them with the digests of
/// the common types and of the names that the person gives. `TaggedComponents` draws the format.
final class RecordText {
    private static final int ORDER_TAG = -1;
    /// The elements of a collection have no lengths, so it can be shown only if their type tells where they end.
    private static final Map<String, Integer> LENGTHS = Map.of("Boolean", 1, "Integer", 4, "Long", 8, "Double", 8, "UUID", 16);
    private static final ListMultimap<Short, Shape> SHAPES = Multimaps.index(shapes(), shape -> (short) digest(shape.name));

    private final List<String> names;

    private interface Decoder {
        String read(RecordText records, ByteBuffer in, int depth);
    }

    private record Shape(String name, Decoder decoder) {
        static Shape nullable(String name, Decoder decoder) {
            return new Shape(name, (records, in, depth) -> Objects.checkIndex(in.get(), 2) == 0 ? "null"
                    : decoder.read(records, in, depth));
        }
    }

    RecordText(List<String> names) {
        this.names = names;
    }

    private static List<Shape> shapes() {
        List<Shape> all = new ArrayList<>();
        List<Shape> elements = new ArrayList<>(List.of(Shape.nullable("record", RecordText::components),
                Shape.nullable("enum", (_, in, _) -> new String(Literals.take(in, in.getInt()), UTF_8))));
        List<Shape> others = new ArrayList<>();
        for (Class<?> type : Codec.scalars().keySet()) {
            String name = type.getSimpleName();
            Decoder scalar = (_, in, _) -> Literals.scalar(name, Literals.take(in,
                    type == String.class ? Integer.BYTES + in.getInt(in.position()) : LENGTHS.getOrDefault(name, in.remaining())));
            (type == String.class || LENGTHS.containsKey(name) ? elements : others).add(Shape.nullable(name, scalar));
            if (Primitives.isWrapperType(type)) {
                all.add(new Shape(Primitives.unwrap(type).getSimpleName(), scalar));
            }
        }
        Stream.concat(elements.stream(), others.stream())
                .forEach(shape -> all.addAll(List.of(shape, Shape.nullable("optional<" + shape.name + ">", shape.decoder))));
        for (Shape element : elements) {
            Stream.of("list<" + element.name + ">", "set<" + element.name + ">", element.name + "[]").forEach(name ->
                    all.add(Shape.nullable(name, (records, in, depth) -> Literals.list(records.repeated(in, depth, element)))));
            elements.forEach(value -> all.add(Shape.nullable("map<" + element.name + "," + value.name + ">",
                    (records, in, depth) -> Literals.pairs(records.repeated(in, depth, element, value)))));
        }
        return all;
    }

    private static int digest(String text) {
        return Hashing.sha256().hashString(text, UTF_8).asInt();
    }

    String of(byte[] bytes) {
        return whole(RecordText::components, bytes, 0);
    }

    private String whole(Decoder decoder, byte[] bytes, int depth) {
        ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        String text = decoder.read(this, in, Literals.deeper(depth));
        Preconditions.checkArgument(!in.hasRemaining(), "bytes follow the value");
        return text;
    }

    private List<String> repeated(ByteBuffer in, int depth, Shape... shapes) {
        List<String> parts = new ArrayList<>();
        for (int left = in.getInt(); left != 0; left--) {
            Stream.of(shapes).forEach(shape -> parts.add(shape.decoder.read(this, in, depth)));
        }
        return parts;
    }

    private String components(ByteBuffer in, int depth) {
        Map<Integer, String> byTag = new LinkedHashMap<>();
        for (int left = varint(in); left != 0; left--) {
            int tag = in.getInt();
            List<Shape> shapes = SHAPES.get(in.getShort());
            byte[] value = Literals.take(in, varint(in));
            if (tag != ORDER_TAG) {
                byTag.put(tag, shapes.size() == 1 ? whole(shapes.getFirst().decoder, value, depth) : Literals.of(value));
            }
        }
        List<String> parts = new ArrayList<>();
        for (String name : names) {
            String value = byTag.remove(digest(name));
            if (value != null) {
                parts.addAll(List.of(name, value));
            }
        }
        byTag.forEach((tag, value) -> parts.addAll(List.of("#" + HexFormat.of().toHexDigits(tag.intValue()), value)));
        return Literals.pairs(parts);
    }

    private static int varint(ByteBuffer in) {
        int number = 0;
        for (int shift = 0; shift < Integer.SIZE; shift += 7) {
            byte part = in.get();
            number |= (part & 0x7f) << shift;
            if (part >= 0) {
                return number;
            }
        }
        throw new IllegalArgumentException("a size is too long");
    }
}
