package io.leasehold.structures.internal.client.async;

import io.leasehold.rdma.internal.shared.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Completes the futures of operations that have ended together, without a thread for each.
///
/// A callback may block. So before a thread completes a future, it makes sure that another is about to start, which takes over the rest.
public final class Completions {
    static final Threads.Starter THREADS = Threads.task("leasehold-async");

    private static final System.Logger LOG = System.getLogger(Completions.class.getName());

    private final AcceptedWork work;
    private final List<AsyncOperation<?>> ended;
    private final AtomicInteger next = new AtomicInteger();
    private final AtomicInteger completed = new AtomicInteger();
    private final AtomicBoolean hasStandby = new AtomicBoolean();

    /// Collects the operations that end in one step, of which it expects so many. The caller has to start or run it, outside the monitor.
    public Completions(AcceptedWork work, int expected) {
        this.work = work;
        ended = new ArrayList<>(expected);
    }

    void add(AsyncOperation<?> operation) {
        ended.add(operation);
    }

    boolean isEmpty() {
        return ended.isEmpty();
    }

    /// Completes them in the background.
    public void start() {
        if (!ended.isEmpty()) {
            THREADS.start(this::run);
        }
    }

    /// Completes them on a thread that has no other duty left.
    public void run() {
        int count = 0;
        for (int i = next.getAndIncrement(); i < ended.size(); i = next.getAndIncrement()) {
            if (i + 1 < ended.size() && !hasStandby.get() && hasStandby.compareAndSet(false, true)) {
                THREADS.start(this::takeOver);
            }
            complete(ended.get(i));
            count++;
        }
        if (count > 0 && completed.addAndGet(count) == ended.size()) {
            work.noteDelivered();
        }
    }

    private void takeOver() {
        hasStandby.set(false);
        run();
    }

    private static void complete(AsyncOperation<?> operation) {
        try {
            operation.complete();
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "could not give back what a withdrawn operation had taken", e);
        }
    }
}
