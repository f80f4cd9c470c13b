package io.leasehold.structures;

import com.google.common.base.Preconditions;
import com.google.common.base.Utf8;
import com.google.common.collect.Lists;
import com.google.common.hash.Hashing;
import io.leasehold.structures.internal.value.CodecName;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// How the values of one type are written inside another value. Equal values have equal bytes. These encodings are a stored format.
///
/// @param shape names the type and all that decides its encoding
record Form(String shape, BiConsumer<@Nullable Object, CodecOutput> writer, Function<CodecInput, @Nullable Object> reader) {
    private static final int DIGEST_DIGITS = 16;
    private static final List<Codec<?>> FIXED_LENGTH = List.of(Codec.INT, Codec.LONG, Codec.UUID_16);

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
        }, in -> readElement(codec, in.getBytes()));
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

    /// A flag, and the value unless it is `null`.
    Form nullable() {
        return new Form(shape, (value, out) -> {
            out.putBoolean(value != null);
            if (value != null) {
                writer.accept(value, out);
            }
        }, in -> readFlag(in) ? reader.apply(in) : null);
    }

    /// A count, and the elements in their order.
    Form list() {
        return of("list<" + shape + ">", List.class, (list, out) -> {
            List<?> copy = Arrays.asList(list.toArray());
            out.putInt(copy.size());
            copy.forEach(element -> writer.accept(element, out));
        }, in -> Collections.unmodifiableList(readAll(in)));
    }

    /// A count, and the elements in the order of their bytes.
    Form set() {
        return of("set<" + shape + ">", Set.class, (set, out) -> writeSorted(set, out), in -> {
            Set<@Nullable Object> set = new LinkedHashSet<>();
            readSorted(in, () -> Preconditions.checkArgument(set.add(reader.apply(in)), "a set has an element twice"));
            return Collections.unmodifiableSet(set);
        });
    }

    /// A count, and each key with its value, in the order of their bytes.
    Form mapTo(Form values) {
        Form entries = new Form("", (entry, out) -> {
            Map.Entry<?, ?> pair = (Map.Entry<?, ?>) Objects.requireNonNull(entry);
            writer.accept(pair.getKey(), out);
            values.writer.accept(pair.getValue(), out);
        }, _ -> null);
        return of("map<" + shape + "," + values.shape + ">", Map.class, (map, out) -> entries.writeSorted(map.entrySet(), out), in -> {
            Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
            readSorted(in, () -> {
                int before = map.size();
                map.put(reader.apply(in), values.reader.apply(in));
                Preconditions.checkArgument(map.size() > before, "a map has a key twice");
            });
            return Collections.unmodifiableMap(map);
        });
    }

    private void writeSorted(Collection<?> elements, CodecOutput out) {
        List<byte[]> encoded = new ArrayList<>(Lists.transform(Arrays.asList(elements.toArray()), element -> {
            CodecOutput own = out.nested();
            writer.accept(element, own);
            return own.toBytes();
        }));
        encoded.sort(Arrays::compareUnsigned);
        out.putInt(encoded.size());
        encoded.forEach(out::putRaw);
    }

    /// Refuses any order but that of [#writeSorted], so a value has one form.
    private static void readSorted(CodecInput in, Runnable readOne) {
        byte[] previous = {};
        for (int left = readCount(in); left > 0; left--) {
            long before = in.remaining();
            readOne.run();
            byte[] element = in.lastTaken(before - in.remaining());
            Preconditions.checkArgument(Arrays.compareUnsigned(previous, element) <= 0, "the elements of a set or map are out of order");
            previous = element;
        }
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
