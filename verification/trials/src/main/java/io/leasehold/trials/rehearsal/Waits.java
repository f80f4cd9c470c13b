package io.leasehold.trials.rehearsal;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import io.leasehold.testkit.history.Operation;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// How long the users of client processes have waited for other clients. Thread-safe.
final class Waits {
    /// Stands for the node among the numbers of the clients.
    static final int NODE = -1;

    private final LongSupplier clock;
    /// By client and structure.
    private final Table<Integer, String, Wait> open = HashBasedTable.create();
    /// When the last pause of each process has ended; [Span#NEVER] while it lasts.
    private final Map<Integer, Long> resumed = new HashMap<>();
    /// Since all survivors had last gone on. Who takes over from a struck client may be struck too, and then the others wait twice.
    private int struck;
    private long longestNanos;

    private record Wait(long begin, long withheldNanos) {
    }

    Waits(LongSupplier clock) {
        this.clock = clock;
    }

    /// A client is about to be killed or paused.
    synchronized void strike() {
        struck++;
    }

    /// All survivors have gone on.
    synchronized void overcome() {
        struck = 0;
    }

    synchronized void pause(int process) {
        resumed.put(process, Span.NEVER);
    }

    synchronized void resume(int process) {
        resumed.replace(process, Span.NEVER, clock.getAsLong());
    }

    /// A wait lasts through failures until a call succeeds. It counts from the end of the node's last pause, and not at all if its own
    /// client was paused.
    ///
    /// @param withheldNanos for how long the host had kept the client's threads from running until then
    synchronized void note(String structure, Operation call, long withheldNanos) {
        Wait fresh = new Wait(call.invokedNanos(), withheldNanos);
        Wait wait = open.row(call.client()).computeIfAbsent(structure, _ -> fresh);
        if (call.isPending()) {
            return;
        }
        open.remove(call.client(), structure);
        long begin = Math.max(wait.begin, resumed.getOrDefault(NODE, 0L));
        if (resumed.getOrDefault(call.client(), -1L) < wait.begin && begin < call.returnedNanos()) {
            long nanos = call.returnedNanos() - begin - (withheldNanos - wait.withheldNanos);
            longestNanos = Math.max(longestNanos, nanos / Math.max(1, struck));
        }
    }

    /// The client waits for nothing any more, since it is dead or rests.
    synchronized void forget(int client) {
        open.row(client).clear();
    }

    /// Whether none of its users still waits since before that time.
    synchronized boolean hasGoneOnSince(int client, long nanos) {
        return open.row(client).values().stream().allMatch(wait -> wait.begin >= nanos);
    }

    /// The longest wait, divided by the number of clients that were struck meanwhile.
    synchronized long longestNanos() {
        return longestNanos;
    }
}
