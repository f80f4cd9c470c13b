import org.jspecify.annotations.NullMarked;

/// Distributed data structures on leased remote memory.
@NullMarked
@SuppressWarnings("module") // io.leasehold.replication and io.leasehold.tools are built later.
module io.leasehold.structures {
    requires com.dynatrace.hash4j;
    requires com.github.benmanes.caffeine;
    requires com.google.common;
    requires jdk.jfr;
    requires static com.fasterxml.jackson.databind; // there when a program uses JacksonCodec
    requires static transitive org.jspecify;
    requires transitive io.leasehold.lease;

    exports io.leasehold.structures;
    exports io.leasehold.structures.internal.backup to io.leasehold.replication, io.leasehold.tools;
    exports io.leasehold.structures.internal.map to io.leasehold.replication;
    exports io.leasehold.structures.internal.map.feed to io.leasehold.replication;
    exports io.leasehold.structures.internal.replicated to io.leasehold.replication;
    exports io.leasehold.structures.internal.replicated.protocol to io.leasehold.replication, io.leasehold.tools;
    exports io.leasehold.structures.internal.retry to io.leasehold.replication;
    exports io.leasehold.structures.internal.value to io.leasehold.replication;

    provides io.leasehold.lease.internal.resident.ResidentProvider with io.leasehold.structures.internal.provider.StructureProvider;
    provides io.leasehold.structures.ObjectType with io.leasehold.structures.internal.sorted.SortedMapType,
            io.leasehold.structures.internal.sorted.FencedMapType,
            io.leasehold.structures.internal.sorted.GraphType,
            io.leasehold.structures.internal.sorted.PriorityQueueType,
            io.leasehold.structures.internal.work.WorkObjectType;
}
