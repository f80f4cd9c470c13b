package io.leasehold.trials.turnover;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.structures.RemoteQueue;
import java.util.List;
import java.util.stream.LongStream;

/// Draws numbers from a replicated counter, and passes them through a replicated queue that is never empty. Not thread-safe.
final class SequenceLedger {
    private static final int BACKLOG = 200;

    private final RemoteAtomicLong counter;
    private final RemoteQueue<Long> queue;
    private long drawn;
    private long taken;

    SequenceLedger(Leasehold client, int replicas) {
        counter = client.counter("counter").replicas(replicas).open();
        queue = client.queue("queue", Codec.LONG).replicas(replicas).open();
    }

    boolean step() {
        assertEquals(++drawn, counter.incrementAndGet(), "the counter");
        queue.add(drawn);
        if (drawn > BACKLOG) {
            assertEquals(++taken, queue.poll(), "the queue");
        }
        return true;
    }

    void verifyThrough(Leasehold client) {
        assertEquals(drawn, client.counter("counter").open().get(), "the counter");
        assertEquals(LongStream.rangeClosed(taken + 1, drawn).boxed().toList(), List.copyOf(client.queue("queue", Codec.LONG).open()),
                "the queue");
    }
}
