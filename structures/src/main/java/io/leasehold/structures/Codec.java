package io.leasehold.structures;

import io.leasehold.rdma.internal.shared.InternalApi;
import io.leasehold.structures.internal.value.KeepingCodec;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// Turns values into bytes of remote memory and back.
///
/// Two keys of a map are equal iff their encodings are: an encoding must be a function of the value. The name is stored with the
/// structure, and
/// opening it with a codec of another name is refused; change the name when the encoding changes. Thread-safe.
///
/// @param <T> the values
public interface Codec<T> {
    /// Strings, as UTF-8.
    Codec<String> UTF_8 = new StandardCodecs.Utf8("utf-8");
    /// Byte arrays, as they are.
    Codec<byte[]> BYTES = new StandardCodecs.Bytes("bytes");
    /// Integers, 4 bytes little-endian.
    Codec<Integer> INT = new StandardCodecs.Int32("int");
    /// Long integers, 8 bytes little-endian.
    Codec<Long> LONG = new StandardCodecs.Int64("long");
    /// UUIDs, 16 bytes.
    Codec<UUID> UUID_16 = new StandardCodecs.Uuid("uuid");

    /// A codec for any type, most often a record, from a function that writes its parts and one that reads them in the same
    /// order.
    ///
    /// ```java
    /// record Point(int x, int y) {}
    /// Codec<Point> points = Codec.of("point/1",
    ///         (point, out) -> { out.putInt(point.x()); out.putInt(point.y()); },
    ///         in -> new Point(in.getInt(), in.getInt()));
    /// ```
    static <T> Codec<T> of(String name, BiConsumer<? super T, ? super CodecOutput> writer,
            Function<? super CodecInput, ? extends T> reader) {
        return new StandardCodecs.Composed<>(name, writer, reader);
    }

    /// A codec for a record, derived from its components. Equal records have equal bytes, so they can be keys.
    ///
    /// A component may be a primitive, a boxed one, a `String`, `UUID`, `BigInteger` or `BigDecimal`, a value of `java.time`, an enum,
    /// a record, an array, or a `List`, `Set`, `Map` or `Optional` of these. It may be `null`, and so may an element. Records nest up to
    /// 64 deep. Decoded collections are unmodifiable, and sets and maps do not keep their order.
    ///
    /// The codec's name is the record's simple name, and a digest of the names, types and order of all components. So a structure that was
    /// stored with another shape is refused when it is opened. Enums may gain and reorder constants.
    ///
    /// @throws IllegalArgumentException naming the component that cannot be stored, or the package that its module must open
    static <R extends Record> Codec<R> ofRecord(Class<R> type) {
        return RecordForms.codecOf(type);
    }

    /// A codec for a record that may gain, lose and reorder components, as may the records in it, while old and new releases of an
    /// application share a structure. It takes the types that [#ofRecord] takes, and its name depends only on the record's simple name.
    ///
    /// Components are matched by name. One that is not stored becomes an empty `Optional`, collection or array, zero, `false`, or else
    /// `null`. One that the record lacks is skipped. A map's `compute`, `merge` and `replace` keep it, or throw
    /// [IllegalArgumentException] if they would lose it with an element of a collection; `put` replaces the whole value. Decoding a
    /// component that was stored with another type throws an [IllegalArgumentException] that names it.
    ///
    /// Maps refuse this codec for their keys, because the bytes of a value differ between releases. A priority queue or a graph refuses
    /// a release with another shape.
    ///
    /// @throws IllegalArgumentException naming the component that cannot be stored, or the package that its module must open
    static <R extends Record> Codec<R> ofEvolvingRecord(Class<R> type) {
        return RecordForms.evolvingCodecOf(type, false);
    }

    /// As [#ofEvolvingRecord], with the same name, but sets and maps keep their order. Equal values may then have different bytes.
    /// @hidden
    @InternalApi
    static <R extends Record> Codec<R> ofOrderedRecord(Class<R> type) {
        return RecordForms.evolvingCodecOf(type, true);
    }

    /// Returns `next` with the components of `stored` that the codec's records lack.
    ///
    /// @throws IllegalArgumentException if it cannot tell where they belong
    /// @hidden
    @InternalApi
    static byte[] keepUnknown(Codec<?> codec, byte[] stored, byte[] next) {
        return codec instanceof KeepingCodec keeping ? keeping.keepUnknown(stored, next) : next;
    }

    /// A codec for lists without `null`. Decoded lists are unmodifiable.
    static <E> Codec<List<E>> listOf(Codec<E> elements) {
        return StandardCodecs.Evolving.inherit(Form.of(elements).list(), elements);
    }

    /// A codec for sets without `null`. It sorts the elements by their bytes, so equal sets have equal bytes.
    static <E> Codec<Set<E>> setOf(Codec<E> elements) {
        return StandardCodecs.Evolving.inherit(Form.of(elements).set(), elements);
    }

    /// A codec for maps without `null`. It sorts the entries by their bytes, so equal maps have equal bytes.
    static <K, V> Codec<Map<K, V>> mapOf(Codec<K> keys, Codec<V> values) {
        return StandardCodecs.Evolving.inherit(Form.of(keys).mapTo(Form.of(values)), keys, values);
    }

    /// The codecs of the boxes, strings, numbers and times that a record may hold, by their classes.
    /// @hidden
    @InternalApi
    static Map<Class<?>, Codec<?>> scalars() {
        return ScalarForms.codecs();
    }

    /// A codec that passes the stored bytes of the codec `name` through, for tools that copy or show any structure.
    static Codec<byte[]> raw(String name) {
        return new StandardCodecs.Bytes(name);
    }

    /// The name of the encoding, 1 to 60 bytes of UTF-8.
    String name();

    /// The number of bytes that [#encode] will write for `value`.
    int encodedBytes(T value);

    /// Writes `value` to the first [#encodedBytes] bytes of `into`, which may have any alignment.
    void encode(T value, MemorySegment into);

    /// Reads a value from all of `from`, which may have any alignment and must not be kept.
    T decode(MemorySegment from);
}
