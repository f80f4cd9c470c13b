package io.leasehold.trials.rehearsal;

import com.google.common.base.Ascii;
import java.util.stream.Stream;

/// The structures whose calls a [RehearsedHistory] records. The name says which one it is, so that another process can open it too.
enum HistoryShape {
    MAP(Kind.MAP), QUEUE(Kind.QUEUE), COUNTER(Kind.COUNTER),
    /// A counter that is a key of a map, into which its users merge.
    MERGES(Kind.COUNTER),
    // Subtables and segments are tiny, so that seconds bring splits and rollovers.
    TINY_MAP(Kind.MAP), TINY_QUEUE(Kind.QUEUE), TINY_JOBS(Kind.QUEUE),
    // They are so large that moves take time. Nobody uses the second, since a client's handles of one map share what they know.
    BULK(Kind.MAP), IDLE_BULK(Kind.MAP),
    // Values are padded, so that what a dead client leaves behind shows in the node's memory.
    PADDED_MAP(Kind.MAP), PADDED_EVENTS(Kind.MAP), PADDED_CACHE(Kind.CACHE), PADDED_JOBS(Kind.QUEUE), PADDED_WORK(Kind.WORK_QUEUE);

    final Kind kind;

    HistoryShape(Kind kind) {
        this.kind = kind;
    }

    static HistoryShape of(String structureName) {
        return Stream.of(values()).filter(shape -> shape.structureName().equals(structureName)).findAny().orElseThrow();
    }

    String structureName() {
        return Plan.RECORDED + Ascii.toLowerCase(name()).replace('_', '-');
    }

    Plan.Structure structure(int replicas, long seed) {
        return new Plan.Structure(kind, structureName(), replicas, seed);
    }

    boolean isTiny() {
        return this == TINY_MAP || this == TINY_QUEUE || this == TINY_JOBS;
    }

    boolean isBulk() {
        return this == BULK || this == IDLE_BULK;
    }

    boolean isPadded() {
        return compareTo(PADDED_MAP) >= 0;
    }

    boolean hasKeys() {
        return kind == Kind.MAP || kind == Kind.CACHE;
    }

    /// Whether its consumers acknowledge what they receive.
    boolean hasJobs() {
        return this == TINY_JOBS || this == PADDED_JOBS || this == PADDED_WORK;
    }
}
