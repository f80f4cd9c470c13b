import org.jspecify.annotations.NullMarked;

/// Programs that run and watch a cluster.
@NullMarked
module io.leasehold.tools {
    requires com.google.gson;
    requires info.picocli;
    requires io.leasehold.lease;
    requires io.leasehold.structures;
    requires static transitive org.jspecify;

    exports io.leasehold.tools;

    // Both fill and read fields by reflection.
    opens io.leasehold.tools to com.google.gson, info.picocli;
}
