import org.jspecify.annotations.NullMarked;

/// Programs to copy from.
@NullMarked
module io.leasehold.examples {
    requires transitive io.leasehold.structures;
    requires com.google.common;
    requires info.picocli;
    requires java.desktop;
    requires java.xml;
    requires jdk.httpserver;
    requires static transitive org.jspecify;

    exports io.leasehold.examples;
    exports io.leasehold.examples.crawl;
    exports io.leasehold.examples.faas;
    exports io.leasehold.examples.graph;
    exports io.leasehold.examples.hashtable;
    exports io.leasehold.examples.kvs;
    exports io.leasehold.examples.lua;
    exports io.leasehold.examples.memtest;
    exports io.leasehold.examples.payroll;
    exports io.leasehold.examples.votes;

    opens io.leasehold.examples to info.picocli;
    opens io.leasehold.examples.crawl to info.picocli, io.leasehold.structures;
    opens io.leasehold.examples.faas to info.picocli;
    opens io.leasehold.examples.hashtable to info.picocli;
    opens io.leasehold.examples.kvs to info.picocli;
    opens io.leasehold.examples.lua to info.picocli;
    opens io.leasehold.examples.memtest to info.picocli;
    opens io.leasehold.examples.payroll to info.picocli;
    opens io.leasehold.examples.s3 to info.picocli;
    opens io.leasehold.examples.s3.store to io.leasehold.structures;

    provides io.leasehold.structures.ObjectType with io.leasehold.examples.graph.Adjacency, io.leasehold.examples.votes.Ranking;
}
