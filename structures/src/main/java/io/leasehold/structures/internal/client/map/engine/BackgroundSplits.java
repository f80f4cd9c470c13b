package io.leasehold.structures.internal.client.map.engine;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.map.resize.Resizer;
import io.leasehold.structures.internal.client.map.state.MapContext;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Semaphore;

/// Splits full subtables on other threads, while a bulk load goes on with the keys of other subtables. For the loading thread.
final class BackgroundSplits implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(BackgroundSplits.class.getName());
    /// Subtables fill up at about the same time, and each split holds leases and memory.
    private static final int RUNNING_MAX = 4;

    private final MapContext<?, ?> context;
    private final Resizer resizer;
    private final Semaphore running = new Semaphore(RUNNING_MAX);
    private final Set<Long> started = new HashSet<>();

    BackgroundSplits(MapContext<?, ?> context, Resizer resizer) {
        this.context = context;
        this.resizer = resizer;
    }

    /// Starts to split `subtable`, which has no room for a key with `hash`, unless an earlier call has done so.
    void start(long hash, long subtable) {
        if (!started.add(subtable)) {
            return;
        }
        running.acquireUninterruptibly();
        Threads.virtual("leasehold-split").start(() -> {
            try {
                resizer.split(hash, subtable, context.budget("split"));
            } catch (RuntimeException e) {
                LOG.log(Level.DEBUG, "a split failed; the insertion that needs it will try again and report the failure", e);
            } finally {
                running.release();
            }
        });
    }

    /// Waits for the splits, each of which ends within the map's timeout.
    @Override
    public void close() {
        running.acquireUninterruptibly(RUNNING_MAX);
    }
}
