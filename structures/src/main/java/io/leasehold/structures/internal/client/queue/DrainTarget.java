package io.leasehold.structures.internal.client.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.LinkedTransferQueue;

/// Says how many elements a collection is sure to take. Giving an element back is slow, and others may overtake it meanwhile.
public final class DrainTarget {
    private static final Set<Class<?>> UNBOUNDED = Set.of(ArrayList.class, LinkedList.class, ArrayDeque.class, Vector.class, HashSet.class,
            LinkedHashSet.class, CopyOnWriteArrayList.class, CopyOnWriteArraySet.class, ConcurrentLinkedQueue.class,
            ConcurrentLinkedDeque.class, LinkedTransferQueue.class);
    private static final Set<Class<?>> BOUNDED = Set.of(ArrayBlockingQueue.class, LinkedBlockingQueue.class, LinkedBlockingDeque.class);

    private DrainTarget() {
    }

    /// Returns 0 for a collection that is sure to refuse the next, and 1 for one that is unknown.
    public static int roomOf(Collection<?> target) {
        return UNBOUNDED.contains(target.getClass()) ? Integer.MAX_VALUE
                : BOUNDED.contains(target.getClass()) ? ((BlockingQueue<?>) target).remainingCapacity() : 1;
    }
}
