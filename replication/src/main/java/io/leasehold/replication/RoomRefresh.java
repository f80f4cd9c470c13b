package io.leasehold.replication;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Keeps a leader from admitting much on an old report. Unreplicated data can take a follower's room at any moment, down to the margin of
/// its reserve, so the leader asks again whenever the replicas have grown by a part of that margin. Thread-safe.
final class RoomRefresh {
    private static final int STEPS_PER_MARGIN = 8;
    /// Replicas may overdraw the room on a Java heap by about this part of it.
    private static final int HEAP_MARGIN_PART = 8;
    /// A member that hangs holds the leader up for so long, once.
    private static final Duration WAIT_MAX = Duration.ofMillis(100);

    private final long stepBytes;
    private final LongSupplier storedBytes;
    private final Set<Integer> asking = ConcurrentHashMap.newKeySet();
    /// The least that the replicas have stored since the last refresh.
    private long leastBytes;

    RoomRefresh(long marginBytes, long heapBytes, LongSupplier storedBytes) {
        stepBytes = Math.min(marginBytes, heapBytes / HEAP_MARGIN_PART) / STEPS_PER_MARGIN;
        this.storedBytes = storedBytes;
    }

    /// Has `ask` run for each of the `members` if that is due, and waits for it. The leaders of other groups wait too.
    synchronized void runIfDue(Supplier<List<Integer>> members, IntConsumer ask) {
        long nowBytes = storedBytes.getAsLong();
        leastBytes = Math.min(leastBytes, nowBytes);
        // A node without replicated data has a smaller margin.
        if (nowBytes - leastBytes <= (leastBytes == 0 ? 0 : stepBytes)) {
            return;
        }
        leastBytes = nowBytes;
        List<Integer> asked = members.get().stream().filter(asking::add).toList();
        CountDownLatch answered = new CountDownLatch(asked.size());
        for (int node : asked) {
            Threads.upkeep("leasehold-neighbour").start(() -> {
                try {
                    ask.accept(node);
                } finally {
                    asking.remove(node);
                    answered.countDown();
                }
            });
        }
        boolean _ = Uninterruptibles.awaitUninterruptibly(answered, WAIT_MAX);
    }
}
