package io.leasehold.benchmarks.workload;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A map as a client has it open. Thread-safe unless the class says otherwise.
public interface MapStore {
    byte @Nullable [] get(byte[] key) throws Exception;

    /// Sets a value without asking for the one before.
    void set(byte[] key, byte[] value) throws Exception;

    /// Sets a value by `Map.put` if the client has that, which also fetches the one before.
    default void put(byte[] key, byte[] value) throws Exception {
        set(key, value);
    }

    /// Sets many values by the client's usual method for that.
    default void putAll(Map<byte[], byte[]> entries) throws Exception {
        for (Map.Entry<byte[], byte[]> entry : entries.entrySet()) {
            set(entry.getKey(), entry.getValue());
        }
    }

    /// Carries many operations out at once, in the way that is fastest with this client; in any order.
    void execute(Requests requests) throws Exception;

    void remove(List<byte[]> keys) throws Exception;
}
