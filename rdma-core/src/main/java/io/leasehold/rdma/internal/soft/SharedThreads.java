package io.leasehold.rdma.internal.soft;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// What serves each group of a device's queue pairs that share a thread. Thread-safe.
final class SharedThreads {
    private final String device;
    private final Map<Integer, WireLoop> loops = new HashMap<>();
    private final Map<Integer, RingCrew> crews = new HashMap<>();
    private boolean isClosed;

    SharedThreads(String device) {
        this.device = device;
    }

    synchronized WireLoop loop(int group) throws IOException {
        if (isClosed) {
            throw new ClosedChannelException();
        }
        WireLoop loop = loops.get(group);
        if (loop == null) {
            loop = new WireLoop("leasehold-nic-" + device + "-loop-" + group);
            loops.put(group, loop);
        }
        return loop;
    }

    synchronized RingCrew crew(int group) {
        return crews.computeIfAbsent(group, _ -> new RingCrew());
    }

    /// Ends the loops, and waits for them until the deadline.
    void close(long deadlineNanos) throws InterruptedException {
        List<WireLoop> running;
        synchronized (this) {
            isClosed = true;
            running = List.copyOf(loops.values());
        }
        for (WireLoop loop : running) {
            loop.close(deadlineNanos);
        }
    }
}
