package io.leasehold.structures;

import com.google.common.base.Preconditions;
import com.google.common.base.Utf8;
import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.leasehold.structures.internal.value.CodecName;
import io.leasehold.structures.internal.value.EvolvingCodec;
import io.leasehold.structures.internal.value.UnknownComponents;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// How the values of one type are written inside another value. Equal values have equal bytes. These encodings are a stored format.
///
/// @param shape names the type and all that decides its encoding
/// @param keeper does what [EvolvingCodec#keepUnknown] does; `null` unless the type holds an evolving record
record Form(String shape, BiConsumer<@Nullable Object, CodecOutput> writer, Function<CodecInput, @Nullable Object> reader,
        @Nullable BinaryOperator<byte[]> keeper) {
    private static final int DIGEST_DIGITS = 16;
    private static final List<Codec<?>> FIXED_LENGTH = List.of(Codec.INT, Codec.LONG, Codec.UUID_16);

    Form(String shape, BiConsumer<@Nullable Object, CodecOutput> writer, Function<CodecInput, @Nullable Object> reader) {
        this(shape, writer, reader, null);
    }

    static <T> Form of(String shape, Class<T> type, BiConsumer<T, CodecOutput> writer, Function<CodecInput, T> reader) {
        return new Form(shape, (value, out) -> writer.accept(type.cast(Objects.requireNonNull(value, shape)), out), reader::apply);
    }

    /// A length, and the bytes of a codec.
    @SuppressWarnings("unchecked") // The codec fails on a value of another type.
    static <T> Form of(Codec<T> codec) {
        return new Form(codec.name(), (value, out) -> {
            byte[] bytes = new byte[codec.encodedBytes((T) Objects.requireNonNull(value, "element"))];
            codec.encode((T) value, MemorySegment.ofArray(bytes));
            out.putBytes(bytes);
        }, in -> readElement(codec, in.getBytes()), !(codec instanceof EvolvingCodec evolving) ? null : (stored, next) ->
                new CodecOutput().putBytes(evolving.keepUnknown(inputOf(stored).getBytes(), inputOf(next).getBytes())).toBytes());
    }

    /// The built-in codecs ignore surplus bytes and replace malformed text, which would give a collection a second form.
    private static <T> T readElement(Codec<T> codec, byte[] bytes) {
        T value = codec.decode(MemorySegment.ofArray(bytes));
        Preconditions.checkArgument(codec.equals(Codec.UTF_8) ? Utf8.isWellFormed(bytes)
                : !FIXED_LENGTH.contains(codec) || codec.encodedBytes(value) == bytes.length, "an element is malformed");
        return value;
    }

    static boolean readFlag(CodecInput in) {
        byte flag = in.getByte();
        Preconditions.checkArgument(flag == 0 || flag == 1, "a flag is %s", flag);
        return flag == 1;
    }

    Form keeping(@Nullable BinaryOperator<byte[]> other) {
        return new Form(shape, writer, reader, other);
    }

    byte[] keep(byte[] stored, byte[] next) {
        return keeper == null ? next : keeper.apply(stored, next);
    }

    /// A flag, and the value unless it is `null`.
    Form nullable() {
        return new Form(shape, (value, out) -> {
            out.putBoolean(value != null);
            if (value != null) {
                writer.accept(value, out);
            }
        }, in -> readFlag(in) ? reader.apply(in) : null, keeper == null ? null
                : (stored, next) -> stored[0] == 0 || next[0] == 0 ? next : Bytes.concat(new byte[] {1}, keep(tail(stored), tail(next))));
    }

    private static byte[] tail(byte[] bytes) {
        return Arrays.copyOfRange(bytes, 1, bytes.length);
    }

    /// A count, and the elements in their order.
    Form list() {
        return of("list<" + shape + ">", List.class, (list, out) -> {
            List<?> copy = Arrays.asList(list.toArray());
            out.putInt(copy.size());
            copy.forEach(element -> writer.accept(element, out));
        }, in -> Collections.unmodifiableList(readAll(in))).keeping(keeperOfAll(this, false));
    }

    /// A count, and the elements in the order of their bytes.
    Form set() {
        return of("set<" + shape + ">", Set.class, (set, out) -> writeSorted(set, out), in -> {
            Set<@Nullable Object> set = new LinkedHashSet<>();
            readSorted(in).forEach(element -> Preconditions.checkArgument(set.add(element), "a set has an element twice"));
            return Collections.unmodifiableSet(set);
        }).keeping(keeperOfAll(this, true));
    }

    /// A count, and each key with its value, in the order of their bytes.
    Form mapTo(Form values) {
        Form entries = new Form("", (entry, out) -> {
            Map.Entry<?, ?> pair = (Map.Entry<?, ?>) Objects.requireNonNull(entry);
            writer.accept(pair.getKey(), out);
            values.writer.accept(pair.getValue(), out);
        }, in -> Maps.<@Nullable Object, @Nullable Object>immutableEntry(reader.apply(in), values.reader.apply(in)),
                keeper == null && values.keeper == null ? null : (stored, next) -> {
                    CodecInput before = inputOf(stored);
                    CodecInput after = inputOf(next);
                    return Bytes.concat(keep(take(before), take(after)), values.keep(before.getRest(), after.getRest()));
                });
        return of("map<" + shape + "," + values.shape + ">", Map.class, (map, out) -> entries.writeSorted(map.entrySet(), out), in -> {
            Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
            for (Object entry : entries.readSorted(in)) {
                Map.Entry<?, ?> pair = (Map.Entry<?, ?>) Objects.requireNonNull(entry);
                Preconditions.checkArgument(!map.containsKey(pair.getKey()), "a map has a key twice");
                map.put(pair.getKey(), pair.getValue());
            }
            return Collections.unmodifiableMap(map);
        }).keeping(entries.keeperOfAll(this, true));
    }

    static CodecInput inputOf(byte[] bytes) {
        return new CodecInput(MemorySegment.ofArray(bytes));
    }

    /// Takes the bytes of one value.
    private byte[] take(CodecInput in) {
        long before = in.remaining();
        Object _ = reader.apply(in);
        return in.lastTaken(before - in.remaining());
    }

    /// What this release writes for the value with which `bytes` begin.
    private byte[] rewritten(byte[] bytes) {
        CodecOutput out = new CodecOutput();
        writer.accept(reader.apply(inputOf(bytes)), out);
        return out.toBytes();
    }

    /// The keeper of a collection whose elements have this form, and begin with what identifies them.
    private @Nullable BinaryOperator<byte[]> keeperOfAll(Form identity, boolean isSorted) {
        return keeper == null ? null : (stored, next) -> {
            List<byte[]> elements = UnknownComponents.keep(elementsOf(stored, identity), elementsOf(next, identity), this::keep);
            if (isSorted) {
                elements.sort(Arrays::compareUnsigned);
            }
            CodecOutput out = new CodecOutput().putInt(elements.size());
            elements.forEach(out::putRaw);
            return out.toBytes();
        };
    }

    private List<UnknownComponents.Element> elementsOf(byte[] collection, Form identity) {
        CodecInput in = inputOf(collection);
        return IntStream.range(0, readCount(in)).mapToObj(_ -> take(in))
                .map(bytes -> new UnknownComponents.Element(bytes, rewritten(bytes), ByteBuffer.wrap(identity.rewritten(bytes)))).toList();
    }

    private void writeSorted(Collection<?> elements, CodecOutput out) {
        List<byte[]> encoded = new ArrayList<>();
        List<List<Integer>> inner = new ArrayList<>();
        for (Object element : elements.toArray()) {
            CodecOutput own = out.nested();
            own.moves = out.moves == null ? null : new ArrayList<>();
            writer.accept(element, own);
            encoded.add(own.toBytes());
            inner.add(Objects.requireNonNullElse(own.moves, List.of()));
        }
        List<Integer> places = IntStream.range(0, encoded.size()).boxed()
                .sorted(Comparator.comparing(encoded::get, Arrays::compareUnsigned)).toList();
        out.putInt(places.size());
        for (int i = 0; i < places.size(); i++) {
            out.putRaw(encoded.get(places.get(i)));
            if (out.moves != null) {
                out.moves.addAll(inner.get(places.get(i)));
                out.moves.add(places.get(i) - i);
            }
        }
    }

    /// Refuses any order but that of [#writeSorted], so a value has one form.
    private List<@Nullable Object> readSorted(CodecInput in) {
        @Nullable Object[] elements = new Object[readCount(in)];
        BitSet filled = new BitSet();
        byte[] previous = {};
        for (int i = 0; i < elements.length; i++) {
            long before = in.remaining();
            Object value = reader.apply(in);
            byte[] element = in.lastTaken(before - in.remaining());
            int place = Objects.checkIndex(in.moves == null ? i : i + in.moves.getInt(), elements.length);
            Preconditions.checkArgument(Arrays.compareUnsigned(previous, element) <= 0 && !filled.get(place),
                    "the elements of a set or map are out of order");
            elements[place] = value;
            filled.set(place);
            previous = element;
        }
        return Arrays.asList(elements);
    }

    private List<@Nullable Object> readAll(CodecInput in) {
        List<@Nullable Object> elements = new ArrayList<>();
        for (int left = readCount(in); left > 0; left--) {
            elements.add(reader.apply(in));
        }
        return elements;
    }

    /// Each element has a byte at least, so the bytes bound the work.
    private static int readCount(CodecInput in) {
        int count = in.getInt();
        Preconditions.checkArgument(count >= 0 && count <= in.remaining(), "%s elements cannot lie in %s bytes", count, in.remaining());
        return count;
    }

    /// A codec whose name is the shape, or a digest of it if that is too long.
    <T> Codec<T> toCodec() {
        return toCodec(shape.getBytes(StandardCharsets.UTF_8).length <= CodecName.BYTES_MAX ? shape : digestName(shape));
    }

    /// The start of `label`, and a digest of the shape.
    String digestName(String label) {
        String start = label;
        while (start.getBytes(StandardCharsets.UTF_8).length > CodecName.BYTES_MAX - DIGEST_DIGITS - 1) {
            start = start.substring(0, start.offsetByCodePoints(start.length(), -1));
        }
        return start + "#" + Hashing.sha256().hashString(shape, StandardCharsets.UTF_8).toString().substring(0, DIGEST_DIGITS);
    }

    @SuppressWarnings("unchecked") // The caller knows which type the form has.
    <T> Codec<T> toCodec(String name) {
        return Codec.of(name, writer, in -> {
            try {
                Object value = Objects.requireNonNull(reader.apply(in));
                Preconditions.checkArgument(in.remaining() == 0, "%s bytes follow the value", in.remaining());
                return (T) value;
            } catch (RuntimeException e) {
                throw new IllegalArgumentException("the stored bytes are no value of the codec '" + name + "': " + e.getMessage(), e);
            }
        });
    }
}
