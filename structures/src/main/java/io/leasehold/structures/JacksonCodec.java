package io.leasehold.structures;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.value.DirectCodec;
import io.leasehold.structures.internal.value.KeepingCodec;
import io.leasehold.structures.internal.value.UnknownProperties;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// Codecs that store values as JSON. A program that uses this class adds `com.fasterxml.jackson.core:jackson-databind` itself.
///
/// JSON lets a class gain and lose properties as far as the mapper allows, which [Codec#ofRecord] does not. It suits values rather than
/// keys, because equal objects need not have the same JSON.
///
/// A map's `compute`, `merge`, `replaceAll` and `replace(key, old, new)` keep the stored properties that the mapper ignores, except in
/// an element of an array that they change. `put` replaces the whole value.
@SuppressWarnings("exports") // The dependency is optional.
public final class JacksonCodec {
    private JacksonCodec() {
    }

    /// A codec with the name `json:NAME`. It throws [IllegalArgumentException] for a value or for bytes that `mapper` cannot convert.
    public static <T> Codec<T> of(String name, ObjectMapper mapper, Class<T> type) {
        return of(name, mapper, mapper.constructType(type));
    }

    /// As [#of(String, ObjectMapper, Class)], for a generic type.
    public static <T> Codec<T> of(String name, ObjectMapper mapper, TypeReference<T> type) {
        return of(name, mapper, mapper.constructType(type));
    }

    private static <T> Codec<T> of(String name, ObjectMapper mapper, JavaType type) {
        ObjectWriter writer = mapper.writerFor(type).without(SerializationFeature.INDENT_OUTPUT);
        ObjectReader reader = mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        return new Json<>(new StandardCodecs.Composed<T>("json:" + name, (value, out) -> {
            try {
                out.putRaw(writer.writeValueAsBytes(value));
            } catch (IOException e) {
                throw new IllegalArgumentException("the value cannot be written as JSON: " + e.getMessage(), e);
            }
        }, in -> {
            try {
                T value = reader.readValue(in.getRest());
                Preconditions.checkArgument(value != null, "the stored JSON is null");
                return value;
            } catch (IOException e) {
                throw new IllegalArgumentException("the stored bytes are no JSON of " + type + ": " + e.getMessage(), e);
            }
        }));
    }

    private record Json<T>(StandardCodecs.Composed<T> codec) implements Codec<T>, DirectCodec<T>, KeepingCodec {
        @Override
        public byte[] keepUnknown(byte[] stored, byte[] next) {
            return UnknownProperties.keep(stored, next, json -> toBytes(fromBytes(json, 0, json.length)));
        }

        @Override
        public byte[] toBytes(T value) {
            return codec.toBytes(value);
        }

        @Override
        public T fromBytes(byte[] bytes, int at, int length) {
            return codec.fromBytes(bytes, at, length);
        }

        @Override
        public String name() {
            return codec.name();
        }

        @Override
        public int encodedBytes(T value) {
            return codec.encodedBytes(value);
        }

        @Override
        public void encode(T value, MemorySegment into) {
            codec.encode(value, into);
        }

        @Override
        public T decode(MemorySegment from) {
            return codec.decode(from);
        }
    }
}
