package io.leasehold.tools.types;

import io.leasehold.structures.Codec;
import java.time.Duration;
import java.util.List;

/// A record of a dump. Each belongs to the last [Structure] before it.
@SuppressWarnings("ArrayRecordComponent") // The bytes are not copied, and no code compares items.
public sealed interface Item {
    /// Begins a structure; the components are those of [StructureInfo].
    record Structure(Contents contents, String name, List<String> codecs, long capacity, Duration visibility, int replicas,
            int partitions) implements Item {
        Codec<byte[]> codec(int index) {
            return Codec.raw(codecs.get(index));
        }

        @Override
        public String toString() {
            return contents.type() + " '" + name + "'";
        }
    }

    /// An entry of a map.
    ///
    /// @param expiryMillis since 1970; 0 if it does not expire
    record Entry(byte[] key, byte[] value, long expiryMillis) implements Item {
    }

    /// The next element of a queue, the next piece of memory, or the eight bytes of a counter.
    record Bytes(byte[] bytes) implements Item {
    }
}
