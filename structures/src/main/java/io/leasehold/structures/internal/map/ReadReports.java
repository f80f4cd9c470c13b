package io.leasehold.structures.internal.map;

import com.google.common.primitives.Longs;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.async.HandleTimer;
import io.leasehold.structures.internal.handle.Calls;
import io.leasehold.structures.internal.handle.Handle;
import io.leasehold.structures.internal.map.feed.Invalidator;
import io.leasehold.structures.internal.map.managed.ManagedCalls;
import io.leasehold.structures.internal.map.state.MapContext;
import java.util.Arrays;
import java.util.concurrent.Future;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// What a handle of a managed map does in the background for the reads that the node does not see. Thread-safe.
///
/// It tells a cache of its hits in batches. No read waits for that: while a batch is full, further hits are only counted.
final class ReadReports<K, V> {
    private static final System.Logger LOG = System.getLogger(ReadReports.class.getName());
    private static final int BATCH_HITS = 256;
    private static final long DELAY_NANOS = 20_000_000;

    private final Calls<MapEngine<K, V>> calls;
    private final Invalidator invalidator = new Invalidator();
    /// Held from taking a batch until the node has it.
    private final ReentrantLock sending = new ReentrantLock();
    // Guarded by this.
    private long[] hashes = {};
    private int hits;
    private int misses;
    private boolean isScheduled;

    ReadReports(Calls<MapEngine<K, V>> calls) {
        this.calls = calls;
    }

    synchronized void add(boolean isHit, long hash) {
        if (isHit && hits < ManagedCalls.HITS_MAX) {
            hashes = Longs.ensureCapacity(hashes, hits + 1, hits);
            hashes[hits] = hash;
        }
        hits += isHit ? 1 : 0;
        misses += isHit ? 0 : 1;
        if (isHit && hits == BATCH_HITS) {
            sendSoon();
        } else if (!isScheduled) {
            isScheduled = true;
            Future<?> _ = HandleTimer.after(DELAY_NANOS, this::sendSoon);
        }
    }

    private void sendSoon() {
        Threads.virtual("leasehold-hits").start(this::send);
    }

    /// Sends what it has, in one attempt.
    void send() {
        sending.lock();
        try {
            Consumer<ManagedCalls> batch = take();
            if (batch != null) {
                calls.handle().call(false, map -> {
                    batch.accept(map.managedCalls());
                    return map;
                });
            }
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "a cache does not learn of some hits", e);
        } finally {
            sending.unlock();
        }
    }

    private synchronized @Nullable Consumer<ManagedCalls> take() {
        int takenHits = hits;
        int takenMisses = misses;
        long[] taken = Arrays.copyOf(hashes, Math.min(hits, ManagedCalls.HITS_MAX));
        hits = 0;
        misses = 0;
        isScheduled = false;
        return takenHits == 0 && takenMisses == 0 ? null : node -> node.report(takenHits, takenMisses, taken);
    }

    void keepNearCache(MapContext<K, V> used) {
        if (invalidator.isDue(used.near())) {
            // The near cache and the log must be of one heap, and the partition may have moved since the read.
            Handle<MapEngine<K, V>> handle = calls.handle();
            MapContext<K, V> context = handle.engine().context();
            invalidator.poll(context.near(), context.hasher(), after -> handle.call(false, map -> map.managedCalls().events(after, false)));
        }
    }
}
