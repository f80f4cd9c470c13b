package io.leasehold.structures.internal.client.queue;

import io.leasehold.structures.internal.client.handle.EngineRunner;
import io.leasehold.structures.internal.client.handle.Pinned;
import io.leasehold.structures.internal.client.queue.onesided.QueueScan;
import io.leasehold.structures.internal.client.queue.onesided.Segments;
import io.leasehold.structures.internal.value.Stored;
import java.util.ArrayDeque;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/// Walks over the elements that wait, in order: weakly consistent. An element that waits from before the first step to after the
/// last is returned once, one that comes or goes meanwhile at most once. Holds no lease between steps. Three round trips for
/// every 64 elements. For one thread.
public final class QueueIterator<E> implements QueueStore.Cursor<E> {
    private final Pinned<QueueEngine<E>> queue;
    private final boolean withClaimed;
    private final ArrayDeque<QueueScan.Waiting<E>> ahead = new ArrayDeque<>();
    /// Where to look on; `null` at the end.
    private Segments.@Nullable Place next = new Segments.Place(0, 0);
    private QueueScan.@Nullable Waiting<E> last;

    public QueueIterator(EngineRunner<QueueEngine<E>> calls, boolean withClaimed) {
        this.withClaimed = withClaimed;
        queue = new Pinned<>(calls);
    }

    @Override
    public boolean hasNext() {
        while (ahead.isEmpty() && next != null) {
            Segments.Place from = next;
            QueueScan.Found<E> found = queue.call(engine -> engine.scan().find(from, withClaimed));
            ahead.addAll(found.elements());
            next = found.next();
        }
        return !ahead.isEmpty();
    }

    @Override
    public Stored<E> nextStored() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        last = ahead.remove();
        return last.element();
    }

    @Override
    public boolean removeLast() {
        QueueScan.Waiting<E> element = last;
        if (element == null) {
            throw new IllegalStateException("next() has not been called, or its element has been removed");
        }
        last = null;
        return queue.call(engine -> engine.scan().remove(element.place()));
    }
}
