package io.leasehold.replication;

import io.leasehold.rdma.internal.shared.Threads;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Makes the pool on which a leader reads its copies for `Request.Fetch` and `Request.Clear`.
///
/// A full pool rejects a step, and the client then takes the single steps itself. It has no queue, since a read may wait for an applier,
/// and those of other groups must not wait behind it.
final class ShortcutThreads {
    static final int THREADS_MAX = 64;

    private ShortcutThreads() {
    }

    static ExecutorService newPool() {
        return new ThreadPoolExecutor(0, THREADS_MAX, 1, TimeUnit.MINUTES, new SynchronousQueue<>(),
                Threads.daemon("leasehold-shortcut").factory());
    }
}
