package io.leasehold.structures.internal.client.queue.path;

import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.value.Stored;
import java.util.List;

/// The next elements of an iteration, and the slot at which the iteration continues. Segment 0 stands for the end of the iteration, and
/// also for its start.
public record QueuePage<E>(List<Waiting<E>> entries, long nextSegment, int nextPosition) {
    /// The slots `[from, to)` of a segment.
    public record Span(long segment, int from, int to) {
        public boolean has(long otherSegment, int position) {
            return otherSegment == segment && position >= from && position < to;
        }
    }

    /// An element that waits, and its place.
    public record Waiting<E>(Stored<E> element, ElementPlace place) {
        public Waiting {
            if (element.value() == null) {
                throw new IllegalStateException("the codec decoded null");
            }
        }
    }
}
