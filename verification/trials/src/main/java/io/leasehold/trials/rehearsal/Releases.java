package io.leasehold.trials.rehearsal;

import com.google.common.base.Ascii;
import io.leasehold.structures.Codec;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// How a release of the application stores a text. With records, the new release adds a note, which the old one must not drop.
///
/// @param <V> the values
interface Releases<V> {
    Releases<String> PLAIN = new Plain();
    Releases<Old.Value> OLD = new Old();
    Releases<New.Value> NEW = new New();

    Codec<V> codec();

    /// Makes a value. A read-modify-write passes what it has found.
    V of(String text, @Nullable V previous);

    String textOf(V value);

    record Plain() implements Releases<String> {
        @Override
        public Codec<String> codec() {
            return Codec.UTF_8;
        }

        @Override
        public String of(String text, @Nullable String previous) {
            return text;
        }

        @Override
        public String textOf(String value) {
            return value;
        }
    }

    record Old() implements Releases<Old.Value> {
        record Value(String text, boolean hasNote) {
        }

        @Override
        public Codec<Old.Value> codec() {
            return Codec.ofEvolvingRecord(Old.Value.class);
        }

        @Override
        public Old.Value of(String text, Old.@Nullable Value previous) {
            return new Old.Value(text, previous != null && previous.hasNote);
        }

        @Override
        public String textOf(Old.Value value) {
            return value.text;
        }
    }

    record New() implements Releases<New.Value> {
        record Value(String text, boolean hasNote, Optional<String> note) {
        }

        @Override
        public Codec<New.Value> codec() {
            return Codec.ofEvolvingRecord(New.Value.class);
        }

        @Override
        public New.Value of(String text, New.@Nullable Value previous) {
            return new New.Value(text, true, Optional.of("note"));
        }

        @Override
        public String textOf(New.Value value) {
            if (value.hasNote && value.note.isEmpty()) {
                throw new AssertionError("the old release has dropped a component of " + Ascii.truncate(value.text, 40, "..."));
            }
            return value.text;
        }
    }
}
