import org.jspecify.annotations.NullMarked;

/// Distributed data structures on leased remote memory.
@NullMarked
module io.leasehold.structures {
    requires com.dynatrace.hash4j;
    requires com.github.benmanes.caffeine;
    requires com.google.common;
    requires jdk.jfr;
    requires static transitive org.jspecify;
    requires transitive io.leasehold.lease;

    exports io.leasehold.structures;

    provides io.leasehold.lease.call.CallProvider with io.leasehold.structures.internal.provider.StructureProvider;
}
