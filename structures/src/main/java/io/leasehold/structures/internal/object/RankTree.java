package io.leasehold.structures.internal.object;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A sorted set of keys that finds a key's position, and the key at a position, in logarithmic time. It is a tree that is balanced by the
/// sizes of its subtrees. Immutable, so a snapshot or a query keeps the version that it has begun with.
final class RankTree {
    static final RankTree EMPTY = new RankTree();
    /// With these two ratios of weights, one rotation restores the balance after any change.
    private static final int UNBALANCED = 3;
    private static final int TWICE = 2;

    final int size;
    private final byte[] key;
    private final @Nullable RankTree left;
    private final @Nullable RankTree right;

    private RankTree() {
        size = 0;
        key = new byte[0];
        left = null;
        right = null;
    }

    private RankTree(RankTree left, byte[] key, RankTree right) {
        size = left.size + 1 + right.size;
        this.key = key;
        this.left = left;
        this.right = right;
    }

    private RankTree left() {
        return Objects.requireNonNull(left);
    }

    private RankTree right() {
        return Objects.requireNonNull(right);
    }

    private long weight() {
        return size + 1L;
    }

    private static RankTree balanced(RankTree low, byte[] key, RankTree high) {
        if (high.weight() > UNBALANCED * low.weight()) {
            RankTree inner = high.left();
            return inner.weight() < TWICE * high.right().weight() ? new RankTree(new RankTree(low, key, inner), high.key, high.right())
                    : new RankTree(new RankTree(low, key, inner.left()), inner.key, new RankTree(inner.right(), high.key, high.right()));
        }
        if (low.weight() > UNBALANCED * high.weight()) {
            RankTree inner = low.right();
            return inner.weight() < TWICE * low.left().weight() ? new RankTree(low.left(), low.key, new RankTree(inner, key, high))
                    : new RankTree(new RankTree(low.left(), low.key, inner.left()), inner.key, new RankTree(inner.right(), key, high));
        }
        return new RankTree(low, key, high);
    }

    /// @param added must be absent
    RankTree with(byte[] added) {
        return size == 0 ? new RankTree(EMPTY, added, EMPTY) : Arrays.compareUnsigned(added, key) < 0
                ? balanced(left().with(added), key, right()) : balanced(left(), key, right().with(added));
    }

    /// @param removed must be present
    RankTree without(byte[] removed) {
        int order = Arrays.compareUnsigned(removed, key);
        if (order != 0) {
            return order < 0 ? balanced(left().without(removed), key, right()) : balanced(left(), key, right().without(removed));
        }
        if (right().size == 0) {
            return left();
        }
        byte[] next = right().from(0).next();
        return balanced(left(), next, right().without(next));
    }

    /// How many keys are less than `bound`.
    int countBelow(byte[] bound) {
        return size == 0 ? 0 : Arrays.compareUnsigned(bound, key) <= 0 ? left().countBelow(bound)
                : left().size + 1 + right().countBelow(bound);
    }

    /// The keys in order, without the first `skipped`.
    Iterator<byte[]> from(long skipped) {
        Deque<RankTree> path = new ArrayDeque<>();
        descend(skipped, path);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !path.isEmpty();
            }

            @Override
            public byte[] next() {
                if (path.isEmpty()) {
                    throw new NoSuchElementException();
                }
                RankTree node = path.pop();
                node.right().descend(0, path);
                return node.key;
            }
        };
    }

    private void descend(long skipped, Deque<RankTree> path) {
        if (size > 0 && skipped <= left().size) {
            path.push(this);
            left().descend(skipped, path);
        } else if (size > 0) {
            right().descend(skipped - left().size - 1, path);
        }
    }
}
