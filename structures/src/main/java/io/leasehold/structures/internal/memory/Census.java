package io.leasehold.structures.internal.memory;

import java.util.List;
import java.util.Set;

/// Compares the number of entries that a structure has stored with those that it has. Not thread-safe.
///
/// Each entry belongs to one *part*, whose number is stored separately.
public interface Census {
    /// What stayed the same in one part over several counts.
    ///
    /// @param counters the stored words, whose sum should be `entries`
    record Tally(int part, List<Long> counters, long entries) {
        /// How much too great the stored number is.
        public long excess() {
            return counters.stream().mapToLong(Long::longValue).sum() - entries;
        }
    }

    /// All parts, in a set that the caller may change.
    Set<Integer> parts();

    /// Counts these parts, and only reads. It leaves out those in which entries came or went meanwhile.
    List<Tally> take(Set<Integer> parts);

    /// Takes the excess from the stored number, unless another client has done so.
    void correct(Tally tally);
}
