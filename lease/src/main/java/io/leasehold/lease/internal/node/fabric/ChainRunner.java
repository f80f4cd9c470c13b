package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.WorkCompletion;
import java.util.ArrayList;
import java.util.List;

/// Posts the chains of any number of data paths, all before it waits for the first, and waits until each has ended.
///
/// Binds and invalidations are carried out by the own device and take microseconds; a client can break its queue pair, which ends
/// the chain at once, but cannot hold it up. A chain that has not ended after a second costs its session the queue pair. For one
/// thread.
final class ChainRunner {
    private final CompletionWait wait;
    private final WorkCompletion completion = new WorkCompletion();
    private final List<DataPath> paths = new ArrayList<>();
    /// The number of the first path's chain. The numbers come round again after 2^32.
    private int firstBell;

    /// @param completions the send completion queue of the data queue pairs of one server thread
    ChainRunner(CompletionQueue completions) {
        wait = new CompletionWait(completions, SystemClock.NANOS);
    }

    /// Begins a chain on a path that has none.
    void begin(DataPath path) {
        path.begin((long) (firstBell + paths.size()) << Integer.SIZE);
        paths.add(path);
    }

    /// Runs the chains that were begun; each window knows afterwards how its step ended.
    void run() {
        int running = 0;
        for (int i = 0; i < paths.size(); i++) {
            if (paths.get(i).post()) {
                running++;
            } else {
                paths.get(i).abandon();
            }
        }
        wait.restart();
        while (running > 0 && wait.next(completion)) {
            // A completion of a chain that was given up meets no path.
            int index = (int) (completion.id() >>> Integer.SIZE) - firstBell;
            DataPath path = index >= 0 && index < paths.size() ? paths.get(index) : null;
            if (path != null && path.hasSteps() && path.completed((int) completion.id(), completion.succeeded())) {
                path.settle();
                running--;
            }
        }
        if (running > 0) {
            paths.stream().filter(DataPath::hasSteps).forEach(DataPath::abandon);
        }
        firstBell += paths.size();
        paths.clear();
    }
}
