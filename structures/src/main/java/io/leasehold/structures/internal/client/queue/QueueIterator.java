package io.leasehold.structures.internal.client.queue;

import io.leasehold.structures.internal.client.handle.EngineRunner;
import io.leasehold.structures.internal.client.handle.PinnedStructure;
import io.leasehold.structures.internal.client.queue.path.QueuePage;
import io.leasehold.structures.internal.value.Stored;
import java.util.ArrayDeque;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/// Walks over the elements that wait, in order: weakly consistent. An element that waits from before the first step to after the
/// last is returned once, one that comes or goes meanwhile at most once. Holds no lease between steps. A page takes one call, or
/// three one-sided round trips. For one thread.
public final class QueueIterator<E> implements QueueStore.Cursor<E> {
    private final PinnedStructure<QueueEngine<E>> queue;
    private final boolean withClaimed;
    private final ArrayDeque<QueuePage.Waiting<E>> ahead = new ArrayDeque<>();
    private long nextSegment;
    private int nextPosition;
    private boolean isAtEnd;
    private QueuePage.@Nullable Waiting<E> last;

    public QueueIterator(EngineRunner<QueueEngine<E>> calls, boolean withClaimed) {
        this.withClaimed = withClaimed;
        queue = new PinnedStructure<>(calls);
    }

    @Override
    public boolean hasNext() {
        while (ahead.isEmpty() && !isAtEnd) {
            QueuePage<E> page = queue.call(engine -> engine.path().page(nextSegment, nextPosition, withClaimed));
            ahead.addAll(page.entries());
            nextSegment = page.nextSegment();
            nextPosition = page.nextPosition();
            isAtEnd = nextSegment == 0;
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
        QueuePage.Waiting<E> element = last;
        if (element == null) {
            throw new IllegalStateException("next() has not been called, or its element has been removed");
        }
        last = null;
        return queue.call(engine -> engine.path().remove(element.place()));
    }
}
