package io.leasehold.structures;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// What a name of a node or a cluster stands for, and how to open it. Immutable.
public final class StructureInfo {
    private final String name;
    private final Kind kind;
    private final Shape shape;
    private final int replicas;
    private final int partitions;
    private final long bytes;

    /// What can have a name.
    public enum Kind {
        /// A [RemoteHashMap].
        MAP,
        /// A [RemoteQueue].
        QUEUE,
        /// A [RemoteAtomicLong].
        COUNTER,
        /// Named memory, or a [ReplicatedMemory].
        MEMORY,
        /// A [RemoteLock].
        LOCK,
        /// A heap that the client cannot open as a structure: a program's own, one that is being created, or a part of a cluster's
        /// structure when the client is connected to that node alone.
        OTHER,
        /// A [ReplicatedObject].
        OBJECT,
        /// A [RemoteSortedMap].
        SORTED_MAP;

        /// Its name in lower case.
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    record Shape(List<String> codecs, long capacity, Duration visibility) {
        static final Shape NONE = new Shape(List.of(), 0, Duration.ZERO);
    }

    StructureInfo(String name, Kind kind, Shape shape, int replicas, int partitions, long bytes) {
        this.name = name;
        this.kind = kind;
        this.shape = shape;
        this.replicas = replicas;
        this.partitions = partitions;
        this.bytes = bytes;
    }

    /// The name by which a client opens it.
    public String name() {
        return name;
    }

    /// What it is.
    public Kind kind() {
        return kind;
    }

    /// The names of a map's codecs for keys and values, or of a queue's codec. [Codec#raw] opens it without those codecs. For an
    /// object they are the names of its type and of that type's two codecs.
    public List<String> codecs() {
        return shape.codecs;
    }

    /// The elements that may wait in a queue, which may be [QueueOptions#UNBOUNDED], or the length of memory in bytes; otherwise 0.
    public long capacity() {
        return shape.capacity;
    }

    /// The visibility timeout of a queue with acknowledged delivery; otherwise zero.
    public Duration visibility() {
        return shape.visibility;
    }

    /// On how many durable nodes it lies; 0 if it is volatile.
    public int replicas() {
        return replicas;
    }

    /// Over how many groups a replicated map is spread; otherwise 1.
    public int partitions() {
        return partitions;
    }

    /// How much of the nodes' memory an unreplicated structure takes, if [Leasehold#list] has told; otherwise 0.
    public long bytes() {
        return bytes;
    }

    @Override
    public String toString() {
        return kind + " '" + name + "'";
    }
}
