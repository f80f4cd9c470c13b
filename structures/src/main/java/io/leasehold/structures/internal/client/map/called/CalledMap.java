package io.leasehold.structures.internal.client.map.called;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.Intent;
import io.leasehold.structures.internal.client.map.change.MapPath;
import io.leasehold.structures.internal.client.map.change.Remapping;
import io.leasehold.structures.internal.client.map.state.MapContext;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The path of a handle that calls. It holds no lease.
///
/// It leaves to another path what the node declines: whatever a node of an earlier release lacks, a value over 16 MiB, the wait for a
/// client's split, what a batch can still do on a full node, and the report of an outage, a refusal or damage.
public final class CalledMap<K, V> implements MapPath<K, V> {
    private final MapCalls<K, V> calls;
    private final Codec<V> values;
    private final Supplier<? extends MapPath<K, V>> rest;
    /// `null` at a node of an earlier release, which would decline the steps on long values.
    private final @Nullable Decisions<K, V> decisions;

    /// @param rest makes that other path when it is first needed
    public CalledMap(MapContext<K, V> context, CallLink link, MapCalls<K, V> calls, Supplier<? extends MapPath<K, V>> rest) {
        this.calls = calls;
        values = context.codecs().values();
        this.rest = rest;
        decisions = link.isComplete() ? new Decisions<>(context, this::runSteps) : null;
    }

    @Override
    public @Nullable V get(K key) {
        Change<V> get = Change.get(values);
        return calls.tryRun(List.of(key), List.of(get), 0, 1) ? get.previous() : rest.get().get(key);
    }

    @Override
    public <I extends Intent<V>> I run(String operation, K key, I intent) {
        Intent<V> wanted = intent;
        switch (wanted) {
            case Change<V> change -> runBatch(operation, List.of(key), List.of(change), 0, 1);
            case Remapping<V> remapping -> runAll(operation, List.of(key), List.of(remapping));
        }
        return intent;
    }

    @Override
    public void runBatch(String operation, List<K> keys, List<Change<V>> changes, int first, int end) {
        if (calls.tryRun(keys, changes, first, end)) {
            return;
        }
        if (decisions != null) {
            decisions.decideComparisons(operation, keys, changes, first, end);
        }
        if (Change.firstUndone(changes, first, end) < end) {
            rest.get().runBatch(operation, keys, changes, first, end);
        }
    }

    private void runSteps(String operation, List<K> keys, List<Change<V>> steps) {
        if (Change.firstUndone(steps, 0, steps.size()) < steps.size() && !calls.tryRun(keys, steps, 0, steps.size())) {
            rest.get().runBatch(operation, keys, steps, 0, steps.size());
        }
    }

    @Override
    public void runAll(String operation, List<K> keys, List<Remapping<V>> remappings) {
        if (decisions == null) {
            rest.get().runAll(operation, keys, remappings);
        } else {
            decisions.decide(operation, keys, remappings, IntStream.range(0, keys.size()).filter(i -> !remappings.get(i).isDone()));
        }
    }

    @Override
    public long count() {
        long count = calls.tryCount();
        return count >= 0 ? count : rest.get().count();
    }
}
