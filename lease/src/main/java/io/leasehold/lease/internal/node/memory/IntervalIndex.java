package io.leasehold.lease.internal.node.memory;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A set of intervals, any of which may overlap, that finds those that overlap a given one in O(log n) plus O(log n) for each
/// found.
///
/// A treap ordered by start whose nodes know the greatest end below them. For one thread.
final class IntervalIndex<E extends Interval> {
    private final long secret;
    private @Nullable Interval root;
    private int size;

    /// @param secret the shape of the tree depends on it and on the intervals alone. It must be unknown to whoever chooses them, or the
    ///     tree can be made a list
    IntervalIndex(long secret) {
        this.secret = secret;
    }

    int size() {
        return size;
    }

    void add(E interval) {
        interval.left = null;
        interval.right = null;
        interval.endMax = interval.end;
        root = insert(root, interval);
        size++;
    }

    /// Takes out an interval that is in this index.
    void remove(E interval) {
        root = delete(root, interval);
        interval.left = null;
        interval.right = null;
        interval.endMax = 0;
        size--;
    }

    /// Any interval that overlaps `[start, end)`.
    @Nullable E findOverlapping(long start, long end) {
        Interval at = root;
        while (at != null && (at.start >= end || at.end <= start)) {
            at = at.left != null && at.left.endMax > start ? at.left : at.right;
        }
        return at == null ? null : element(at);
    }

    /// Has `found` see every interval that overlaps `[start, end)`; it must not change the index.
    void forEachOverlapping(long start, long end, Consumer<? super E> found) {
        visit(root, start, end, Integer.MAX_VALUE, found);
    }

    /// As [#forEachOverlapping], of up to `max` intervals.
    ///
    /// @return how many more there may be; negative if there is one too many
    int forSomeOverlapping(long start, long end, int max, Consumer<? super E> found) {
        return visit(root, start, end, max, found);
    }

    private int visit(@Nullable Interval node, long start, long end, int max, Consumer<? super E> found) {
        Interval at = node;
        int left = max;
        while (left >= 0 && at != null && at.endMax > start) {
            left = visit(at.left, start, end, left, found);
            if (left < 0 || at.start >= end) {
                return left;
            }
            if (at.end > start && --left >= 0) {
                found.accept(element(at));
            }
            at = at.right;
        }
        return left;
    }

    @SuppressWarnings("unchecked") // Only #add puts nodes into the tree.
    private E element(Interval node) {
        return (E) node;
    }

    /// The finaliser of SplitMix64. A stored priority would make each lease longer.
    long priority(long id) {
        long mixed = (id ^ secret) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return (mixed ^ (mixed >>> 31)) * 0x9e3779b97f4a7c15L;
    }

    private static boolean isBefore(Interval one, Interval other) {
        return one.start != other.start ? one.start < other.start : one.id < other.id;
    }

    private Interval insert(@Nullable Interval node, Interval added) {
        if (node == null) {
            return added;
        }
        node.endMax = Math.max(node.endMax, added.end);
        if (isBefore(added, node)) {
            Interval child = insert(node.left, added);
            if (child != node.left) {
                node.left = child;
                return priority(child.id) > priority(node.id) ? rotateRight(node, child) : node;
            }
        } else {
            Interval child = insert(node.right, added);
            if (child != node.right) {
                node.right = child;
                return priority(child.id) > priority(node.id) ? rotateLeft(node, child) : node;
            }
        }
        return node;
    }

    private @Nullable Interval delete(@Nullable Interval node, Interval removed) {
        if (node == null) {
            throw new IllegalArgumentException("[" + removed.start + ", " + removed.end + ") is not in the index");
        }
        if (node == removed) {
            return join(node.left, node.right);
        }
        if (isBefore(removed, node)) {
            node.left = delete(node.left, removed);
        } else {
            node.right = delete(node.right, removed);
        }
        // Reading the other child would be a cache miss at each level.
        return node.endMax == removed.end ? updated(node) : node;
    }

    private @Nullable Interval join(@Nullable Interval low, @Nullable Interval high) {
        if (low == null || high == null) {
            return low == null ? high : low;
        }
        if (priority(low.id) > priority(high.id)) {
            low.right = join(low.right, high);
            return updated(low);
        }
        high.left = join(low, high.left);
        return updated(high);
    }

    private static Interval rotateRight(Interval node, Interval child) {
        node.left = child.right;
        child.right = updated(node);
        return updated(child);
    }

    private static Interval rotateLeft(Interval node, Interval child) {
        node.right = child.left;
        child.left = updated(node);
        return updated(child);
    }

    private static Interval updated(Interval node) {
        long max = node.end;
        if (node.left != null && node.left.endMax > max) {
            max = node.left.endMax;
        }
        if (node.right != null && node.right.endMax > max) {
            max = node.right.endMax;
        }
        node.endMax = max;
        return node;
    }
}
