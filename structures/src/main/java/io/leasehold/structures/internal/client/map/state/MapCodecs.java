package io.leasehold.structures.internal.client.map.state;

import com.google.common.base.Preconditions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.value.EvolvingCodec;
import java.lang.foreign.MemorySegment;

/// The codecs of a map, with the ids that its blocks carry.
///
/// @param keys of the keys
/// @param values of the values
/// @param keyId of the codec of the keys
/// @param valueId of the codec of the values
public record MapCodecs<K, V>(Codec<K> keys, Codec<V> values, short keyId, short valueId) {
    /// The values of a replica's table.
    public static final Codec<byte[]> ROWS = Codec.raw("replica-row");

    /// The longest encoded value. A row has a header besides a value of any length.
    public int valueBytesMax() {
        return ROWS.equals(values) ? KeyValueBlock.ROW_BYTES_MAX : KeyValueBlock.VALUE_BYTES_MAX;
    }

    public static <K, V> MapCodecs<K, V> of(Codec<K> keys, Codec<V> values) {
        Preconditions.checkArgument(!(keys instanceof EvolvingCodec), "the codec '%s' cannot encode keys, because a release with other"
                + " components would not find them; use Codec.ofRecord for keys", keys.name());
        return new MapCodecs<>(keys, values, KeyValueBlock.codecId(keys.name()), KeyValueBlock.codecId(values.name()));
    }

    /// @throws IllegalStateException if `block` was written with other codecs
    public void check(MemorySegment block) {
        if (KeyValueBlock.keyCodec(block) != keyId || KeyValueBlock.valueCodec(block) != valueId) {
            throw new IllegalStateException("an entry was written with other codecs than '" + keys.name() + "' and '"
                    + values.name() + "', which the map has");
        }
    }
}
