package io.leasehold.benchmarks.workload;

import java.io.IOException;

/// A connection to a server, or a pool of them. Thread-safe.
public interface Client extends AutoCloseable {
    /// Opens a map, making it if there is none.
    ///
    /// @param entries how many it is going to have
    MapStore map(String name, long entries) throws Exception;

    /// Opens a queue, making it if there is none.
    QueueStore queue(String name) throws Exception;

    /// Opens a map that can be scanned, making it if there is none.
    default TableStore table(String name) throws Exception {
        throw new UnsupportedOperationException("tables are not measured with this client");
    }

    /// Only for a connector that [has them][Connector#hasIdioms].
    default IdiomStore idioms() {
        throw new UnsupportedOperationException("idioms are not measured with this client");
    }

    /// As [#idioms].
    default CoordinationStore coordination() {
        throw new UnsupportedOperationException("coordination is not measured with this client");
    }

    /// Adds 1 to the one counter, and returns its new value.
    default long increment() {
        throw new UnsupportedOperationException("counters are not measured with this client");
    }

    /// A client with another connection to the same server, or this one if it has several anyway. It is closed with this one.
    default Client another() throws Exception {
        return this;
    }

    /// The round trips that this client and its others have begun, or 0 if the library does not tell.
    default long roundTrips() {
        return 0;
    }

    @Override
    void close() throws IOException;
}
