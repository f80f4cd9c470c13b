package io.leasehold.structures.internal.value;

import com.google.common.base.Preconditions;
import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.util.stream.Stream;

/// Marks a codec whose bytes for one value differ between the releases of an application, so that it cannot encode keys.
public record EvolvingCodec<T>(Codec<T> codec) implements Codec<T> {
    /// Marks `whole` if one of the codecs that it is made of is marked.
    public static <T> Codec<T> inherit(Codec<T> whole, Codec<?>... parts) {
        return Stream.of(parts).anyMatch(EvolvingCodec.class::isInstance) ? new EvolvingCodec<>(whole) : whole;
    }

    /// @throws IllegalArgumentException if `keys` is marked
    public static void refuseForKeys(Codec<?> keys) {
        Preconditions.checkArgument(!(keys instanceof EvolvingCodec), "the codec '%s' cannot encode keys, because a release with other"
                + " components would not find them; use Codec.ofRecord for keys", keys.name());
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
