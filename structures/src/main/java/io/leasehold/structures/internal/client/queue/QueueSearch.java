package io.leasehold.structures.internal.client.queue;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.queue.path.Taken;
import io.leasehold.structures.internal.memory.BulkChange;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.structures.internal.value.Equality;
import io.leasehold.structures.internal.value.Stored;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/// Finds and removes elements anywhere in a queue, including those that the handle took and could not deliver. Thread-safe.
public final class QueueSearch<E> {
    private static final int REPLACEMENT = 0xFFFD;

    private final QueueStore<E> store;
    private final Collection<Taken<E>> undelivered;
    private final Equality<E> equality;

    /// @param undelivered a concurrent collection whose elements come before those in remote memory
    public QueueSearch(QueueStore<E> store, Collection<Taken<E>> undelivered, Codec<E> codec) {
        this.store = store;
        this.undelivered = undelivered;
        equality = new Equality<>(codec);
    }

    public boolean contains(Object element) {
        return trySearch(element, false).orElseGet(() -> {
            Predicate<Stored<E>> isEqual = equality.to(element);
            boolean isFound = undelivered.stream().map(this::stored).anyMatch(isEqual);
            QueueStore.Cursor<E> waiting = store.cursor();
            while (!isFound && waiting.hasNext()) {
                isFound = isEqual.test(waiting.nextStored());
            }
            return isFound;
        });
    }

    public boolean removeFirst(Object element) {
        return trySearch(element, true).orElseGet(() -> remove(equality.to(element), 1));
    }

    /// The node can only compare bytes, so it searches only for an element that no other encoding equals.
    @SuppressWarnings("unchecked") // The element has the type of the codec.
    private Optional<Boolean> trySearch(Object element, boolean removes) {
        Codec<E> codec = equality.codec();
        boolean hasOneEncoding = switch (element) {
            // Malformed bytes decode to the replacement character, and the codec refuses an unpaired surrogate.
            case String text -> codec.equals(Codec.UTF_8) && text.indexOf(REPLACEMENT) < 0
                    && StandardCharsets.UTF_8.newEncoder().canEncode(text);
            case byte[] _ -> codec.equals(Codec.BYTES);
            case Integer _ -> codec.equals(Codec.INT);
            case Long _ -> codec.equals(Codec.LONG);
            case UUID _ -> codec.equals(Codec.UUID_16);
            default -> false;
        };
        return hasOneEncoding && undelivered.isEmpty() ? store.trySearch(ArrayCodec.view(codec, (E) element), removes) : Optional.empty();
    }

    public boolean removeIf(Predicate<? super E> filter) {
        return remove(element -> filter.test(element.value()), Long.MAX_VALUE);
    }

    public boolean removeAll(Collection<?> unwanted) {
        return remove(equality.in(unwanted), Long.MAX_VALUE);
    }

    public boolean retainAll(Collection<?> wanted) {
        return remove(equality.in(wanted).negate(), Long.MAX_VALUE);
    }

    /// Returns whether this call removed any element; one that a consumer took first does not count.
    private boolean remove(Predicate<Stored<E>> filter, long limit) {
        return BulkChange.run(bulk -> {
            for (Taken<E> element : List.copyOf(undelivered)) {
                bulk.note(bulk.count() < limit && filter.test(stored(element)) && undelivered.remove(element));
            }
            QueueStore.Cursor<E> waiting = store.cursor();
            while (bulk.count() < limit && waiting.hasNext()) {
                bulk.note(filter.test(waiting.nextStored()) && waiting.removeLast());
            }
        }) > 0;
    }

    private Stored<E> stored(Taken<E> element) {
        return Stored.encode(equality.codec(), element.get());
    }
}
