package io.leasehold.structures.internal.client.map.async;

import io.leasehold.structures.internal.client.async.AsyncOperation;
import io.leasehold.structures.internal.client.async.AsyncWorkers;
import io.leasehold.structures.internal.client.map.change.Change;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The place of an operation in the [KeyLine] of a key.
sealed interface KeyTurn<K, V> {
    AsyncOperation<?> operation();

    /// An operation that can share a batch.
    record OfChange<K, V, T extends @Nullable Object>(AsyncOperation<T> operation, K key, Change<V> change, Function<Change<V>, T> result)
            implements KeyTurn<K, V> {
        void succeed() {
            operation.succeed(result.apply(change));
        }
    }

    /// An operation whose function maps the present value to the next, with `null` for an absent entry.
    record OfRemapping<K, V>(AsyncOperation<@Nullable V> operation, String name, K key, UnaryOperator<@Nullable V> function)
            implements KeyTurn<K, V> {
    }

    /// An operation that runs by itself, once it is the first in the lines of all its keys.
    ///
    /// @param missing in how many lines it is not the first yet
    record OfJob<K, V>(AsyncOperation<?> operation, AsyncWorkers.Job job, AtomicInteger missing) implements KeyTurn<K, V> {
    }
}
