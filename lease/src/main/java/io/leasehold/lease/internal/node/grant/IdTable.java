package io.leasehold.lease.internal.node.grant;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Elements by the ids that the node gave them, with linear probing. A `HashMap` would take two objects for each. Not thread-safe.
public final class IdTable<E> {
    private static final long SPREAD = 0x9e3779b97f4a7c15L;

    private final ToLongFunction<E> idOf;
    private @Nullable E[] slots = newSlots(8);
    private int size;

    public IdTable(ToLongFunction<E> idOf) {
        this.idOf = idOf;
    }

    public int size() {
        return size;
    }

    public @Nullable E get(long id) {
        return slots[find(id)];
    }

    /// Adds an element whose id is new.
    public void add(E element) {
        if (++size > slots.length / 4 * 3) {
            @Nullable E[] old = slots;
            slots = newSlots(2 * old.length);
            Arrays.stream(old).filter(Objects::nonNull).forEach(this::put);
        }
        put(element);
    }

    private void put(E element) {
        slots[find(idOf.applyAsLong(element))] = element;
    }

    public void remove(long id) {
        int hole = find(id);
        if (slots[hole] == null) {
            return;
        }
        size--;
        int mask = slots.length - 1;
        for (int at = (hole + 1) & mask;; at = (at + 1) & mask) {
            E next = slots[at];
            if (next == null) {
                break;
            }
            // It moves up if the hole lies between its home and itself.
            if (((at - home(idOf.applyAsLong(next))) & mask) >= ((at - hole) & mask)) {
                slots[hole] = next;
                hole = at;
            }
        }
        slots[hole] = null;
    }

    /// All elements, in the order of their ids.
    public List<E> sorted() {
        return Arrays.stream(slots).filter(Objects::nonNull).sorted(Comparator.comparingLong(idOf)).toList();
    }

    /// The slot that has the id, or the free one where it would go.
    private int find(long id) {
        int at = home(id);
        for (E there = slots[at]; there != null && idOf.applyAsLong(there) != id; there = slots[at]) {
            at = (at + 1) & (slots.length - 1);
        }
        return at;
    }

    private int home(long id) {
        return (int) ((id * SPREAD) >>> Long.numberOfLeadingZeros(slots.length - 1));
    }

    @SuppressWarnings("unchecked")
    private static <E> @Nullable E[] newSlots(int count) {
        return (E[]) new Object[count];
    }
}
