package io.leasehold.benchmarks.workload;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// A map that is read many entries at a time. In Redis it is a hash, since plain keys cannot be scanned apart from all others.
public interface TableStore {
    void putAll(Map<byte[], byte[]> entries) throws Exception;

    /// Returns the values in any order, by one request.
    Collection<byte[]> getAll(List<byte[]> keys) throws Exception;

    /// The same by a request for each key, all of which begin before it waits for any.
    Collection<byte[]> getAsync(List<byte[]> keys) throws Exception;

    /// Passes each value on at least once.
    void scan(Consumer<byte[]> action) throws Exception;
}
