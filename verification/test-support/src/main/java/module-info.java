import org.jspecify.annotations.NullMarked;

/// What the tests of all modules share: child JVMs, a memcached, and the tier of the run. It knows nothing of the library.
@NullMarked
module io.leasehold.testsupport {
    requires static net.jqwik.api;
    requires static transitive org.jspecify;

    exports io.leasehold.testsupport;
}
