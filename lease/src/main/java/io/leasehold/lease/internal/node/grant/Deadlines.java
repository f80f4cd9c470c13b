package io.leasehold.lease.internal.node.grant;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Orders the live leases of a shard by deadline, in a 4-ary heap. A `TimerQueue` would take an object for each lease. Consecutive leases
/// with the same deadline, such as those of a batch, form a list, and only its head is in the heap. Not thread-safe.
final class Deadlines {
    static final int NO_PLACE = -1;
    private static final int CHILDREN = 4;

    private @Nullable NodeLease[] leases = new NodeLease[16];
    private long[] dueNanos = new long[16];
    private int size;
    /// The end of the list that was set last, and its time.
    private @Nullable NodeLease latest;
    private long latestNanos;

    /// When the first is due; [Long#MAX_VALUE] if there is none.
    long nextNanos() {
        return size == 0 ? Long.MAX_VALUE : dueNanos[0];
    }

    /// Adds a lease, or moves it.
    void set(NodeLease lease, long nanos) {
        cancel(lease);
        NodeLease before = nanos == latestNanos ? latest : null;
        latest = lease;
        latestNanos = nanos;
        if (before != null) {
            before.dueAfter = lease;
            lease.dueBefore = before;
            return;
        }
        if (size == leases.length) {
            leases = Arrays.copyOf(leases, size + size / 2);
            dueNanos = Arrays.copyOf(dueNanos, leases.length);
        }
        settle(size++, lease, nanos);
    }

    void cancel(NodeLease lease) {
        NodeLease before = lease.dueBefore;
        NodeLease after = lease.dueAfter;
        if (lease.equals(latest)) {
            latest = before;
        }
        if (after != null) {
            after.dueBefore = before;
            lease.dueAfter = null;
        }
        if (before != null) {
            before.dueAfter = after;
            lease.dueBefore = null;
        } else if (after != null) {
            put(lease.place, after, dueNanos[lease.place]);
        } else if (lease.place != NO_PLACE) {
            remove(lease.place);
        }
        lease.place = NO_PLACE;
    }

    private void remove(int place) {
        NodeLease last = at(--size);
        leases[size] = null;
        if (place < size) {
            settle(place, last, dueNanos[size]);
        }
    }

    /// Takes out a lease that is due at `nowNanos`, if there is one.
    @Nullable NodeLease pollDue(long nowNanos) {
        if (size == 0 || dueNanos[0] - nowNanos > 0) {
            return null;
        }
        NodeLease first = at(0);
        cancel(first);
        return first;
    }

    /// Moves the hole at `from` up or down to where the lease belongs, and fills it.
    private void settle(int from, NodeLease lease, long nanos) {
        int hole = from;
        while (hole > 0 && dueNanos[(hole - 1) / CHILDREN] - nanos > 0) {
            hole = move((hole - 1) / CHILDREN, hole);
        }
        for (int child = earliestChild(hole); child < size && dueNanos[child] - nanos < 0; child = earliestChild(hole)) {
            hole = move(child, hole);
        }
        put(hole, lease, nanos);
    }

    private int earliestChild(int parent) {
        int first = CHILDREN * parent + 1;
        int earliest = first;
        for (int child = first + 1; child < Math.min(first + CHILDREN, size); child++) {
            earliest = dueNanos[child] - dueNanos[earliest] < 0 ? child : earliest;
        }
        return earliest;
    }

    /// Returns the new hole.
    private int move(int from, int hole) {
        put(hole, at(from), dueNanos[from]);
        return from;
    }

    private void put(int place, NodeLease lease, long nanos) {
        leases[place] = lease;
        dueNanos[place] = nanos;
        lease.place = place;
    }

    private NodeLease at(int place) {
        return Objects.requireNonNull(leases[place]);
    }
}
