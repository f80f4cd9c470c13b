package io.leasehold.structures.internal.client.queue;

import io.leasehold.structures.internal.client.handle.EngineRunner;
import io.leasehold.structures.internal.client.handle.PinnedStructure;
import io.leasehold.structures.internal.client.queue.path.QueuePage;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.value.Stored;
import java.util.ArrayDeque;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Walks over the elements that wait, in order: weakly consistent. An element that waits from before the first step to after the
/// last is returned once, one that comes or goes meanwhile at most once. Holds no lease between steps. A page takes one call, or
/// three one-sided round trips. For one thread.
public final class QueueIterator<E> implements QueueStore.Cursor<E> {
    private final PinnedStructure<QueueEngine<E>> queue;
    private final boolean withClaimed;
    private final ArrayDeque<QueuePage.Waiting<E>> ahead = new ArrayDeque<>();
    /// The slots of the elements that were given back, which go first; `null` until it has met an element.
    private @Nullable List<QueuePage.Span> returned;
    private int spansDone;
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
            if (returned == null && !page.entries().isEmpty()) {
                returned = QueueSlot.isMarked(page.entries().getFirst().place().hold()) ? queue.call(QueueEngine::returnedSpans)
                        : List.of();
                if (!returned.isEmpty()) {
                    beginSpan(returned);
                    continue;
                }
            }
            accept(page, Objects.requireNonNullElse(returned, List.of()));
        }
        return !ahead.isEmpty();
    }

    private void accept(QueuePage<E> page, List<QueuePage.Span> spans) {
        QueuePage.Span span = spansDone < spans.size() ? spans.get(spansDone) : null;
        for (QueuePage.Waiting<E> entry : page.entries()) {
            Predicate<QueuePage.Span> hasIt = one -> one.has(entry.place().segment(), entry.place().position());
            if (span != null ? hasIt.test(span) : spans.isEmpty() || spans.stream().noneMatch(hasIt)) {
                ahead.add(entry);
            }
        }
        nextSegment = page.nextSegment();
        nextPosition = page.nextPosition();
        isAtEnd = span == null && nextSegment == 0;
        if (span != null && !span.has(nextSegment, nextPosition)) {
            spansDone++;
            beginSpan(spans);
        }
    }

    /// After the last span, the walk over all other elements begins.
    private void beginSpan(List<QueuePage.Span> spans) {
        nextSegment = spansDone < spans.size() ? spans.get(spansDone).segment() : 0;
        nextPosition = spansDone < spans.size() ? spans.get(spansDone).from() : 0;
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
