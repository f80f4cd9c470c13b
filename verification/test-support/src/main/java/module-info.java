import org.jspecify.annotations.NullMarked;

/// What the tests of all modules share: child JVMs, a memcached, the tier of the run, and the measuring loop.
/// It knows nothing of the library.
@NullMarked
module io.leasehold.testsupport {
    requires static jdk.attach;
    requires static jdk.management;
    requires static jdk.management.jfr;
    requires static net.jqwik.api;
    requires static org.junit.jupiter.api;
    requires static transitive org.jspecify;

    exports io.leasehold.testsupport;
    exports io.leasehold.testsupport.rounds;
}
