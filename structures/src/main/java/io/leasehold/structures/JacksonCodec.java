package io.leasehold.structures;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.google.common.base.Preconditions;
import java.io.IOException;

/// Codecs that store values as JSON. A program that uses this class adds `com.fasterxml.jackson.core:jackson-databind` itself.
///
/// JSON lets a class gain and lose properties as far as the mapper allows, which [Codec#ofRecord] does not. It suits values rather than
/// keys, because equal objects need not have the same JSON.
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
        return Codec.of("json:" + name, (value, out) -> {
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
        });
    }
}
