package io.leasehold.structures.internal.memory;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// Compares the number of entries that a structure has stored with those that it has. Not thread-safe.
public interface Census {
    /// What stayed the same over several counts.
    ///
    /// @param counters the stored words, whose sum should be `entries`
    record Tally(List<Long> counters, long entries) {
        /// How much too great the stored number is.
        public long excess() {
            return counters.stream().mapToLong(Long::longValue).sum() - entries;
        }
    }

    /// Counts, and only reads; `null` if entries came or went meanwhile.
    @Nullable Tally take();

    /// Takes the excess from the stored number, unless another client has done so.
    void correct(Tally tally);
}
