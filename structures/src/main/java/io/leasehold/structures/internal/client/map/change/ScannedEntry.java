package io.leasehold.structures.internal.client.map.change;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.value.Stored;
import java.lang.foreign.MemorySegment;

/// An entry as a scan has met it.
///
/// @param valueBytes a copy on the heap. It is decoded on demand, so that an entry which the codec refuses can be removed.
/// @param lifeNanos how much longer it lives; 0 if it does not expire
public record ScannedEntry<K, V>(Stored<K> key, Codec<V> codec, MemorySegment valueBytes, long lifeNanos) {
    public Stored<V> value() {
        return new Stored<>(codec.decode(valueBytes), valueBytes);
    }

    public ScannedEntry<K, V> living(long nanos) {
        return new ScannedEntry<>(key, codec, valueBytes, nanos);
    }
}
