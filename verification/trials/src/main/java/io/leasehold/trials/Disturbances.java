package io.leasehold.trials;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import java.util.HashMap;
import java.util.Map;

/// When which process was kept from working, and how many were struck: the time of a process that was stopped is not that of a
/// survivor, and a survivor may have to wait for each who was struck. Thread-safe.
final class Disturbances {
    /// The number of the node.
    static final int NODE = -1;

    /// For each process, when it was disturbed.
    private final Map<Integer, RangeSet<Long>> all = new HashMap<>();
    /// Since all survivors had last gone on.
    private int struck;

    private RangeSet<Long> of(int process) {
        return all.computeIfAbsent(process, _ -> TreeRangeSet.create());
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
        of(process).add(Range.greaterThan(System.nanoTime()));
    }

    /// It can go on now.
    synchronized void end(int process) {
        of(process).remove(Range.atLeast(System.nanoTime()));
    }

    /// How long a client had nothing to wait for but other clients: the time from `fromNanos` to `untilNanos`, from the end of the
    /// last disturbance of the node on; none if the client was itself disturbed.
    synchronized long undisturbed(int client, long fromNanos, long untilNanos) {
        Range<Long> wait = Range.closed(fromNanos, untilNanos);
        if (of(client).intersects(wait)) {
            return 0;
        }
        return untilNanos - of(NODE).subRangeSet(wait).asRanges().stream().mapToLong(Range::upperEndpoint).max().orElse(fromNanos);
    }
}
