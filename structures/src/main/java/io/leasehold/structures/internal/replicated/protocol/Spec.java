package io.leasehold.structures.internal.replicated.protocol;

import com.google.common.base.Preconditions;
import io.leasehold.lease.AccessPolicy;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// What a replicated structure is, apart from where it lies.
///
/// @param codecs the names of a map's two codecs, or of a queue's one
/// @param capacity the elements that may wait in a queue, or the bytes of a counter or of memory
/// @param visibilityMicros how long a queue's claim lasts; 0 unless its delivery is acknowledged
public record Spec(Kind kind, String name, List<String> codecs, long capacity, long visibilityMicros) {
    /// The name of a replica's heap has 255 bytes at most, and includes the structure's.
    public static final int NAME_BYTES_MAX = 200;

    /// The kinds of structure, which share one namespace.
    public enum Kind {
        MAP(1), QUEUE(2), COUNTER(3), MEMORY(4);

        final int code;

        Kind(int code) {
            this.code = code;
        }

        static Kind of(int code) {
            return Stream.of(values()).filter(kind -> kind.code == code).findAny().orElseThrow(() -> Decoder.unknown("structure", code));
        }

        public String noun() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// Checks the ranges.
    public Spec {
        Preconditions.checkArgument(isName(name), "the name of a replicated structure must have 1 to %s bytes", NAME_BYTES_MAX);
        Preconditions.checkArgument(codecs.size() <= 2 && codecs.stream().allMatch(Spec::isName), "the names of the codecs are too long");
        Preconditions.checkArgument(capacity >= 0 && visibilityMicros >= 0 && visibilityMicros <= Edit.LIFE_MICROS_MAX,
                "the capacity or the visibility is out of range");
    }

    public static boolean isName(String name) {
        return !name.isEmpty() && name.getBytes(StandardCharsets.UTF_8).length <= NAME_BYTES_MAX;
    }

    public static Spec decode(Decoder in) {
        return new Spec(Kind.of(in.u8()), in.text(), in.list(Decoder::text), in.i64(), in.i64());
    }

    public void encode(Encoder out) {
        out.u8(kind.code).text(name).list(codecs, Encoder::text).i64(capacity).i64(visibilityMicros);
    }

    /// What the node's policy is asked about.
    public AccessPolicy.Target target() {
        return target(kind, name);
    }

    /// As [#target()].
    public static AccessPolicy.Target target(Kind kind, String name) {
        return new AccessPolicy.Target(kind == Kind.MEMORY ? AccessPolicy.Kind.NAMED : AccessPolicy.Kind.HEAP, name);
    }
}
