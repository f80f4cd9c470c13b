package io.leasehold.trials.rehearsal;

import com.google.common.base.Ascii;
import io.leasehold.structures.Codec;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// How a release of the application stores a text. With records, the new release adds a note, which the old one must not drop.
///
/// @param <V> the values
/// @param make makes a value of a text, and of what a read-modify-write has found
record ValueVersions<V>(Codec<V> codec, BiFunction<String, @Nullable V, V> make, Function<V, String> read) {
    static final ValueVersions<String> PLAIN = new ValueVersions<>(Codec.UTF_8, (text, _) -> text, text -> text);
    static final ValueVersions<Old.Value> OLD = new ValueVersions<>(Codec.ofEvolvingRecord(Old.Value.class),
            (text, previous) -> new Old.Value(text, previous != null && previous.hasNote), Old.Value::text);
    static final ValueVersions<New.Value> NEW = new ValueVersions<>(Codec.ofEvolvingRecord(New.Value.class),
            (text, _) -> new New.Value(text, true, Optional.of("note")), New.Value::checkedText);

    interface Old {
        record Value(String text, boolean hasNote) {
        }
    }

    interface New {
        record Value(String text, boolean hasNote, Optional<String> note) {
            String checkedText() {
                if (hasNote && note.isEmpty()) {
                    throw new AssertionError("the old release has dropped a component of " + Ascii.truncate(text, 40, "..."));
                }
                return text;
            }
        }
    }

    V of(String text, @Nullable V previous) {
        return make.apply(text, previous);
    }

    String textOf(V value) {
        return read.apply(value);
    }
}
