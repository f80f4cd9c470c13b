package io.leasehold.vertx;

import io.leasehold.structures.Codec;
import io.vertx.core.buffer.Buffer;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What a shared map stores under the text of a key: the length of the key in 4 bytes, the key, and the value. Two entries are equal if
/// their values are, which is how the map's conditional operations compare them. Immutable.
final class SharedEntry {
    private final SharedObjects objects;
    private final byte[] bytes;

    private SharedEntry(SharedObjects objects, byte[] bytes) {
        this.objects = objects;
        this.bytes = bytes;
    }

    static SharedEntry of(SharedObjects objects, Object key, Object value) {
        Buffer encoded = objects.encode(key);
        return new SharedEntry(objects,
                Buffer.buffer().appendInt(encoded.length()).appendBuffer(encoded).appendBuffer(objects.encode(value)).getBytes());
    }

    static Codec<SharedEntry> codec(SharedObjects objects) {
        return new Codec<>() {
            @Override
            public String name() {
                return "vertx-entry/1";
            }

            @Override
            public int encodedBytes(SharedEntry entry) {
                return entry.bytes.length;
            }

            @Override
            public void encode(SharedEntry entry, MemorySegment into) {
                Codec.BYTES.encode(entry.bytes, into);
            }

            @Override
            public SharedEntry decode(MemorySegment from) {
                return new SharedEntry(objects, Codec.BYTES.decode(from));
            }
        };
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Vert.x does not tell the types of a map.
    <K> K key() {
        Buffer all = Buffer.buffer(bytes);
        return (K) objects.decode(all.slice(Integer.BYTES, Integer.BYTES + all.getInt(0)));
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Vert.x does not tell the types of a map.
    <V> V value() {
        Buffer all = Buffer.buffer(bytes);
        return (V) objects.decode(all.slice(Integer.BYTES + all.getInt(0), all.length()));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SharedEntry entry && Objects.deepEquals(value(), entry.value());
    }

    @Override
    public int hashCode() {
        return Arrays.deepHashCode(new Object[] {value()});
    }
}
