package io.leasehold.structures.internal.client.queue.path;

import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.memory.BulkChange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Runs the operations of one attachment to an unreplicated queue, by calls or by one-sided verbs. Thread-safe.
public interface QueuePath<E> {
    /// Puts elements in order until the queue is full.
    ///
    /// @param published how many of the first are in the queue; it is updated also if the call throws
    /// @return whether all are
    boolean put(List<E> elements, AtomicInteger published);

    /// Takes or claims up to `most` elements, and at least one unless the queue was empty at some time during the call.
    ///
    /// @param waitNanos how long the caller is going to wait for an element, of which the node may spend a part
    /// @param harvest gets the elements, also if the call throws
    /// @return whether nothing waited behind them at some time during the call
    boolean take(int most, long waitNanos, List<Taken<E>> harvest);

    /// Gives a claimed element the word `to`, and returns whether the claim was still the caller's.
    boolean change(ElementPlace place, long to);

    /// Takes claimed elements out of the queue, as far as they are still the caller's.
    void acknowledge(List<ElementPlace> places);

    /// The next elements that wait from a slot on. If that has been recycled since it was known, they are the first that wait.
    QueuePage<E> page(long segment, int position, boolean withClaimed);

    /// Takes an element out of the queue from wherever it is, and returns whether this call did.
    boolean remove(ElementPlace place);

    /// See `QueueStore.trySearch`.
    default Optional<Boolean> trySearch(byte[] encoding, boolean removes) {
        return Optional.empty();
    }

    /// See `QueueStore.tryClear`.
    default boolean tryClear(BulkChange bulk) {
        return false;
    }

    long count();

    boolean isEmpty();

    @Nullable E peek();

    /// The words, with their values as last seen, of which one changes when an element comes; none if the queue was not seen empty.
    Map<Long, Long> vacancy();

    /// The same for room in a queue that was seen full.
    Map<Long, Long> front();
}
