package io.leasehold.trials;

import java.util.ArrayList;
import java.util.List;

/// When which process was kept from working, and how many were struck: the time of a process that was stopped is not that of a
/// survivor, and a survivor may have to wait for each who was struck. Thread-safe.
final class Disturbances {
    /// The number of the node.
    static final int NODE = -1;

    private final List<Disturbance> all = new ArrayList<>();
    /// Since all survivors had last gone on.
    private int struck;

    private static final class Disturbance {
        private final int process;
        private final long fromNanos;
        private long untilNanos = Long.MAX_VALUE;

        private Disturbance(int process, long fromNanos) {
            this.process = process;
            this.fromNanos = fromNanos;
        }
    }

    /// A process is about to be killed or stopped.
    synchronized void strike() {
        struck++;
    }

    /// All survivors have gone on.
    synchronized void overcome() {
        struck = 0;
    }

    /// How many a survivor may be waiting for.
    synchronized int struck() {
        return struck;
    }

    /// The process is about to be disturbed.
    synchronized void begin(int process) {
        all.add(new Disturbance(process, System.nanoTime()));
    }

    /// It can go on now.
    synchronized void end(int process) {
        all.stream().filter(one -> one.process == process).forEach(one -> one.untilNanos = Math.min(one.untilNanos, System.nanoTime()));
    }

    /// How long a client had nothing to wait for but other clients: the time from `fromNanos` to `untilNanos`, from the end of the
    /// last disturbance of the node on; none if the client was itself disturbed.
    synchronized long undisturbed(int client, long fromNanos, long untilNanos) {
        long from = fromNanos;
        for (Disturbance one : all) {
            if (one.fromNanos < untilNanos && one.untilNanos > fromNanos) {
                if (one.process == client) {
                    return 0;
                }
                if (one.process == NODE) {
                    from = Math.max(from, one.untilNanos);
                }
            }
        }
        return Math.max(0, untilNanos - from);
    }
}
