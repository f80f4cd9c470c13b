package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.Requests;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The map of a client that implements the JDK's interface, one operation at a time.
///
/// @param setter sets a value without fetching the one before, if the client can
record JdkMapStore(Map<byte[], byte[]> map, BiConsumer<byte[], byte[]> setter) implements MapStore {
    /// Begins a read of each key, and then waits for all.
    static List<byte[]> joinAll(List<byte[]> keys, Function<byte[], CompletionStage<byte @Nullable []>> read) {
        return keys.stream().map(read).toList().stream()
                .map(future -> Objects.requireNonNull(future.toCompletableFuture().join())).toList();
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return map.get(key);
    }

    @Override
    public void set(byte[] key, byte[] value) {
        setter.accept(key, value);
    }

    @Override
    public void put(byte[] key, byte[] value) {
        map.put(key, value);
    }

    @Override
    public void putAll(Map<byte[], byte[]> entries) {
        map.putAll(entries);
    }

    @Override
    public void execute(Requests requests) {
        for (int i = 0; i < requests.reads().size(); i++) {
            requests.answer(i, get(requests.reads().get(i)));
        }
        for (int i = 0; i < requests.writes().size(); i++) {
            set(requests.writes().get(i), requests.value(i));
        }
    }

    @Override
    public void remove(List<byte[]> keys) {
        keys.forEach(map::remove);
    }
}
