package io.leasehold.examples.s3.store;

import io.leasehold.examples.s3.protocol.ObjectName;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The record of one PUT or multipart upload, from before its first chunk until after its last is freed. No chunk exists without one.
///
/// @param deadlineMillis when any server may close it as abandoned, since 1970; its writer keeps postponing that
/// @param parts the bytes of the object, by rising numbers
/// @param loose the chunks of an upload that are no part of it
record Content(String bucket, String key, Map<String, String> headers, boolean isMultipart, State state, long deadlineMillis,
        List<Part> parts, List<Loose> loose) {
    /// The state only moves forward. The names are stored, and are equally long so that a full store can close a content.
    enum State {
        /// Its bytes are arriving. A plain PUT stays so when the index names it.
        OPENED,
        /// The parts of an upload are final.
        SEALED,
        /// Nobody may begin to link it into the index. It is an object if the index names it already.
        CLOSED
    }

    /// A part that is in flight until its deadline, or that is dead because it was replaced, left out or abandoned.
    record Loose(UUID blob, long sizeBytes, long deadlineMillis) {
        static Loose dead(UUID blob, long sizeBytes) {
            return new Loose(blob, sizeBytes, 0);
        }

        boolean isDead() {
            return deadlineMillis == 0;
        }
    }

    ObjectName name() {
        return new ObjectName(bucket, key);
    }

    Content with(State next) {
        return new Content(bucket, key, headers, isMultipart, next, deadlineMillis, parts, loose);
    }

    Content keptUntil(long millis) {
        return new Content(bucket, key, headers, isMultipart, state, Math.max(deadlineMillis, millis), parts, loose);
    }

    Content withOnly(Part part) {
        return new Content(bucket, key, headers, isMultipart, state, deadlineMillis, List.of(part), loose);
    }

    Content withLoose(List<Loose> others) {
        return new Content(bucket, key, headers, isMultipart, state, deadlineMillis, parts, others);
    }

    Content withLoose(Loose added) {
        return withLoose(Stream.concat(withoutLoose(added.blob()::equals).loose.stream(), Stream.of(added)).toList());
    }

    Content withoutLoose(Predicate<UUID> blobs) {
        return withLoose(loose.stream().filter(one -> !blobs.test(one.blob())).toList());
    }

    /// The parts that `kept` refuses become dead.
    Content keeping(Predicate<Part> kept) {
        Stream<Loose> dead = parts.stream().filter(kept.negate()).map(part -> Loose.dead(part.blob(), part.sizeBytes()));
        return new Content(bucket, key, headers, isMultipart, state, deadlineMillis, parts.stream().filter(kept).toList(),
                Stream.concat(loose.stream(), dead).toList());
    }

    /// Turns a part in flight into a part, in place of any with its number.
    Content withPart(Part added) {
        Content rest = keeping(part -> part.number() != added.number()).withoutLoose(added.blob()::equals);
        List<Part> all = Stream.concat(rest.parts.stream(), Stream.of(added)).sorted(Comparator.comparingInt(Part::number)).toList();
        return new Content(bucket, key, headers, isMultipart, state, deadlineMillis, all, rest.loose);
    }
}
