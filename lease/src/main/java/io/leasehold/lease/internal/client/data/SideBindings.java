package io.leasehold.lease.internal.client.data;

import io.leasehold.lease.internal.protocol.ConnectionHello;
import java.util.concurrent.atomic.AtomicLongArray;

/// Holds the rkeys that one lease has on side queue pairs. Thread-safe.
///
/// A side queue pair has a negative generation, whose lowest bits are the pair's index. Each new pair at an index gets a lower generation.
public final class SideBindings {
    /// A generation for which no lease has a key.
    static final int NO_PAIR = Integer.MIN_VALUE;
    private static final int INDEX_BITS = 4;

    final long lease;
    /// The generation, high, and the rkey, low.
    private final AtomicLongArray bindings = new AtomicLongArray(ConnectionHello.SIDES_MAX);

    public SideBindings(long lease) {
        this.lease = lease;
    }

    /// @param serial counts the pairs of that index, from 1
    static int generation(int index, int serial) {
        return -serial << INDEX_BITS | index;
    }

    private static int indexOf(int generation) {
        return generation & (1 << INDEX_BITS) - 1;
    }

    public boolean has(int generation) {
        return (int) (bindings.get(indexOf(generation)) >> Integer.SIZE) == generation;
    }

    public int key(int generation) {
        return (int) bindings.get(indexOf(generation));
    }

    /// A late key of an earlier pair changes nothing.
    void bind(int generation, int key) {
        bindings.accumulateAndGet(indexOf(generation), (long) generation << Integer.SIZE | Integer.toUnsignedLong(key), Math::min);
    }
}
