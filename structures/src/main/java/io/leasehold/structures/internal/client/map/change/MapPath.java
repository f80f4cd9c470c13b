package io.leasehold.structures.internal.client.map.change;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// Runs the operations of one attachment to an unreplicated map, by calls or by one-sided verbs. Thread-safe.
///
/// Each method carries out what it can, and then throws a failure, one that is in doubt first. It leaves out what is done already, so a
/// caller may repeat it after a failure without effect. `operation` names the work in messages.
public interface MapPath<K, V> {
    @Nullable V get(K key);

    default <I extends Intent<V>> I run(String operation, K key, I intent) {
        Intent<V> wanted = intent;
        switch (wanted) {
            case Change<V> change -> runBatch(operation, List.of(key), List.of(change), 0, 1);
            case Remapping<V> remapping -> runAll(operation, List.of(key), List.of(remapping));
        }
        return intent;
    }

    /// Carries out the changes from `first` to before `end`, in any order.
    void runBatch(String operation, List<K> keys, List<Change<V>> changes, int first, int end);

    /// Carries out up to `MapDriver.BATCH_KEYS` remappings, in any order.
    void runAll(String operation, List<K> keys, List<Remapping<V>> remappings);

    long count();
}
