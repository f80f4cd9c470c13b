package io.leasehold.tools.types;

import com.google.common.base.Ascii;
import com.google.common.primitives.Ints;
import io.leasehold.structures.Codec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A record of a dump. Entries and bytes belong to the last [Structure] before it.
@SuppressWarnings("ArrayRecordComponent") // The bytes are not copied, and no code compares items.
public sealed interface Item {
    /// Whether it has a date, or begins pieces that may.
    default boolean isDated() {
        return (this instanceof Entry entry && entry.expiryMillis() != 0)
                || (this instanceof Structure structure && structure.contents() instanceof WorkQueueContents);
    }

    /// Begins a structure; the components are those of [StructureInfo].
    ///
    /// @param options what else it stores of the options that it was created with
    record Structure(Contents contents, String name, List<String> codecs, long capacity, Duration visibility, int replicas,
            int partitions, Map<String, Long> options) implements Item {
        public Structure(Contents contents, String name, List<String> codecs, long capacity, Duration visibility, int replicas,
                int partitions) {
            this(contents, name, codecs, capacity, visibility, replicas, partitions, Map.of());
        }

        int option(String option, int otherwise) {
            return Ints.saturatedCast(options.getOrDefault(option, (long) otherwise));
        }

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

    /// The next element of a queue, the next piece of memory or of an object's snapshot, or the eight bytes of a counter.
    record Bytes(byte[] bytes) implements Item {
    }

    /// Something that the dump lacks, or may lack.
    ///
    /// @param name of the structure; empty if it is unknown
    /// @param detail says to a person what it is, and why
    record Gap(String name, String detail) implements Item {
        public static final int DETAIL_LENGTH_MAX = 2000;

        /// Shortens a detail that is too long for a dump.
        public static Gap of(String name, String what, @Nullable String why) {
            return new Gap(name, Ascii.truncate(what + ": " + why, DETAIL_LENGTH_MAX, "..."));
        }
    }
}
