package io.leasehold.structures.internal.memory;

import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// Objects that threads use one after the other; a thread mostly finds the one that it gave back last, without meeting others.
/// Thread-safe, without locks.
public final class Pool<T> {
    /// 2^64 divided by the golden ratio: neighbouring numbers come to lie far apart.
    private static final long SPREAD = 0x9e3779b97f4a7c15L;

    private final AtomicReferenceArray<@Nullable T> places;
    private final int mask;

    /// @param capacity the most that are kept, a power of two
    public Pool(int capacity) {
        places = new AtomicReferenceArray<>(capacity);
        mask = capacity - 1;
    }

    private static int first() {
        return (int) (Thread.currentThread().threadId() * SPREAD >>> Integer.SIZE);
    }

    /// Takes an object out, or `null` if there is none. There are hardly more than were ever in use at once: whoever finds none where
    /// it begins looks at all the other places.
    public @Nullable T take() {
        int first = first();
        for (int i = 0; i <= mask; i++) {
            int at = first + i & mask;
            if (places.getPlain(at) != null) {
                T taken = places.getAndSet(at, null);
                if (taken != null) {
                    return taken;
                }
            }
        }
        return null;
    }

    /// Gives an object back that nobody uses any more.
    ///
    /// @return `false` if there is no place for it
    public boolean give(T object) {
        int first = first();
        for (int i = 0; i <= mask; i++) {
            int at = first + i & mask;
            if (places.getPlain(at) == null && places.compareAndSet(at, null, object)) {
                return true;
            }
        }
        return false;
    }
}
