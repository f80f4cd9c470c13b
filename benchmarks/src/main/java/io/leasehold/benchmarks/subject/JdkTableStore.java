package io.leasehold.benchmarks.subject;

import com.google.common.collect.Sets;
import io.leasehold.benchmarks.workload.TableStore;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The table of a client that implements the JDK's map, and adds reads of many keys and asynchronous ones.
///
/// @param entries iterates in the way that the client's documentation recommends
record JdkTableStore(Map<byte[], byte[]> map, Function<Set<byte[]>, Map<byte[], byte[]>> readAll,
        Function<byte[], CompletionStage<byte @Nullable []>> readAsync, Iterable<Map.Entry<byte[], byte[]>> entries)
        implements TableStore {
    @Override
    public void putAll(Map<byte[], byte[]> added) {
        map.putAll(added);
    }

    @Override
    public Collection<byte[]> getAll(List<byte[]> keys) {
        Set<byte[]> distinct = Sets.newIdentityHashSet();
        distinct.addAll(keys);
        return readAll.apply(distinct).values();
    }

    @Override
    public Collection<byte[]> getAsync(List<byte[]> keys) {
        return JdkMapStore.joinAll(keys, readAsync);
    }

    @Override
    public void scan(Consumer<byte[]> action) {
        entries.forEach(entry -> action.accept(entry.getValue()));
    }
}
