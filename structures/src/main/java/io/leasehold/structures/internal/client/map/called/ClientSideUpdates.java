package io.leasehold.structures.internal.client.map.called;

import com.google.common.collect.Lists;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.Intent;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.protocol.map.Action;
import io.leasehold.structures.internal.retry.RetryBudget;
import io.leasehold.structures.internal.value.Expected;
import io.leasehold.structures.internal.value.Stored;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Runs by calls what takes the caller's own code: a function, or the comparison of decoded values. It reads an entry, asks the intent,
/// and changes the entry if that still has the same bytes. Thread-safe.
public final class ClientSideUpdates<K, V> {
    /// A removal that expects this value changes nothing, but ends a load of its key as any write does.
    private static final MemorySegment NO_VALUE =
            MemorySegment.ofArray(HexFormat.of().parseHex("9c1d5e77b04a43f2a6e8d3017fb52c9e48a07b6d13f9c25e80d4a1376be9f05c"));

    private final MapContext<K, V> context;
    private final Codec<V> values;
    private final Steps<K, V> steps;

    /// Carries out all of some changes that compare only bytes, or throws.
    public interface Steps<K, V> {
        void runAll(String operation, List<K> keys, List<Change<V>> changes);
    }

    public ClientSideUpdates(MapContext<K, V> context, Steps<K, V> steps) {
        this.context = context;
        values = context.codecs().values();
        this.steps = steps;
    }

    /// Carries out the intents at these indices.
    public void decide(String operation, List<K> keys, List<? extends Intent<V>> intents, IntStream indices) {
        context.memory().requireWritable();
        List<Decision> open = new ArrayList<>();
        indices.forEach(i -> open.add(new Decision(keys.get(i), intents.get(i))));
        RetryBudget budget = null;
        for (int losses = 0; !open.isEmpty(); losses++) {
            if (losses > 0) {
                budget = budget != null ? budget : context.budget(operation);
                budget.lostRace();
                RetryBudget.pauseForRival(context.memory(), losses);
            }
            List<K> some = each(open, decision -> decision.key);
            steps.runAll(operation, some, each(open, Decision::read));
            List<Change<V>> writes = each(open, Decision::write);
            try {
                steps.runAll(operation, some, writes);
            } finally {
                open.removeIf(Decision::conclude);
            }
        }
    }

    private <T> List<T> each(List<Decision> decisions, Function<Decision, T> step) {
        return new ArrayList<>(Lists.transform(decisions, step::apply));
    }

    /// Carries out the comparisons from `first` to before `end` that the node has left, since an equal value may have other bytes.
    public void decideComparisons(String operation, List<K> keys, List<Change<V>> changes, int first, int end) {
        if (IntStream.range(first, end).anyMatch(i -> isOpenComparison(changes.get(i)))) {
            decide(operation, keys, changes, IntStream.range(first, end).filter(i -> isOpenComparison(changes.get(i))));
        }
    }

    private static boolean isOpenComparison(Change<?> change) {
        return !change.isDone() && change.kind().compares();
    }

    /// One intent on its way through [#decide].
    private final class Decision {
        final K key;
        private final Intent<V> intent;
        private @Nullable MemorySegment found;
        private boolean isEndingLoad;
        private Change<V> step = Change.get(values);

        Decision(K key, Intent<V> intent) {
            this.key = key;
            this.intent = intent;
        }

        Change<V> read() {
            found = null;
            isEndingLoad = false;
            return next(Change.contains(values, bytes -> {
                // The buffer serves the next step too.
                found = MemorySegment.ofArray(bytes.toArray(ValueLayout.JAVA_BYTE));
                return true;
            }));
        }

        /// Returns the read, which is done, if there is nothing to change.
        Change<V> write() {
            if (found == null) {
                return intent.absent() != Action.KEEP ? next(Change.putIfAbsent(values, intent.value(), intent.lifeNanos()))
                        : context.root().traits().isCache() ? endLoad() : step;
            }
            Expected same = new Expected(found, _ -> false);
            return switch (intent.present(found)) {
                case KEEP -> step;
                case WRITE -> next(Change.replace(values, same, intent.value(), intent.lifeNanos()).writing(intent.storedValue()));
                case REMOVE -> next(Change.remove(values, same));
            };
        }

        /// A load may have stored its value since the read, and the intent then has to see that.
        private Change<V> endLoad() {
            isEndingLoad = true;
            return next(Change.remove(values, new Expected(NO_VALUE, bytes -> {
                found = bytes;
                return false;
            })));
        }

        private Change<V> next(Change<V> change) {
            MemorySegment stored = intent.storedKey();
            step = stored == null ? change : change.at(new Stored<>(key, stored));
            return step;
        }

        boolean conclude() {
            boolean isDone = step.isDone() && (isEndingLoad ? found == null : step.hasChanged() || !step.writes());
            if (isDone) {
                intent.done();
            }
            return isDone;
        }
    }
}
