package io.leasehold.jcache;

import com.google.common.collect.Maps;
import com.google.common.primitives.Primitives;
import io.leasehold.integration.internal.ListedClasses;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteCache;
import java.lang.foreign.MemorySegment;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import javax.cache.CacheException;

/// Turns the keys or the values of a cache into bytes and back.
///
/// The [RemoteCache] gets only bytes, so it can compare, replace and remove what this process cannot decode.
record Encoding<T>(Class<T> type, String codecName, Function<Object, byte[]> encoder, Function<byte[], Object> decoder,
        BinaryOperator<byte[]> keeper) {
    private static final Map<Class<?>, Codec<?>> STANDARD = Map.of(String.class, Codec.UTF_8, byte[].class, Codec.BYTES,
            Integer.class, Codec.INT, Long.class, Codec.LONG, UUID.class, Codec.UUID_16);

    static <T> Encoding<T> of(Class<T> declared, boolean isKey, ListedClasses classes) {
        Class<T> type = Primitives.wrap(declared);
        Codec<?> codec = type.isRecord() ? TaggedObjects.recordCodec(type, isKey) : STANDARD.get(type);
        if (codec != null) {
            return new Encoding<>(type, codec.name(), value -> TaggedObjects.encode(codec, value),
                    bytes -> codec.decode(MemorySegment.ofArray(bytes)), (stored, next) -> Codec.keepUnknown(codec, stored, next));
        }
        TaggedObjects objects = new TaggedObjects(classes, isKey);
        return new Encoding<>(type, TaggedObjects.CODEC_NAME, objects::encode, objects::decode, objects::keepUnknown);
    }

    Codec<byte[]> raw() {
        return Codec.raw(codecName);
    }

    byte[] encode(T value) {
        T checked = type.cast(Objects.requireNonNull(value, "a cache holds no null"));
        try {
            return encoder.apply(checked);
        } catch (IllegalArgumentException e) {
            throw new CacheException("cannot store a " + value.getClass().getTypeName() + ": " + e.getMessage(), e);
        }
    }

    /// Encodes the value of a key, and refuses an entry that no cache takes.
    byte[] encode(byte[] key, T value) {
        return fitting(key, encode(value));
    }

    /// Returns `next` with the components that another release has written into `stored`. This release must be able to decode `stored`.
    byte[] keepUnknown(byte[] key, byte[] stored, byte[] next) {
        try {
            return fitting(key, keeper.apply(stored, next));
        } catch (IllegalArgumentException e) {
            throw new CacheException("cannot change the entry: " + e.getMessage(), e);
        }
    }

    private static byte[] fitting(byte[] key, byte[] value) {
        if (!RemoteCache.takes(key.length, value.length)) {
            throw new CacheException("cannot store a key of " + key.length + " bytes with a value of " + value.length + " bytes");
        }
        return value;
    }

    Map<T, byte[]> encodeAll(Collection<? extends T> all) {
        return Maps.toMap(List.<T>copyOf(all), this::encode);
    }

    T decode(byte[] bytes) {
        try {
            return type.cast(decoder.apply(bytes));
        } catch (RuntimeException e) {
            throw new CacheException("cannot decode a stored entry: " + e.getMessage(), e);
        }
    }
}
