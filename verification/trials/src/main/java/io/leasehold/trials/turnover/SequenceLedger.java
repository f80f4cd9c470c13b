package io.leasehold.trials.turnover;

import com.google.common.base.Verify;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.structures.RemoteQueue;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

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
        compare("the counter", counter.incrementAndGet(), ++drawn);
        queue.add(drawn);
        if (drawn > BACKLOG) {
            compare("the queue", queue.poll(), ++taken);
        }
        return true;
    }

    void verifyThrough(Leasehold client) {
        compare("the counter", client.counter("counter").open().get(), drawn);
        compare("the queue", List.copyOf(client.queue("queue", Codec.LONG).open()),
                LongStream.rangeClosed(taken + 1, drawn).boxed().toList());
    }

    private static void compare(String what, @Nullable Object found, Object expected) {
        Verify.verify(expected.equals(found), "%s gives %s instead of %s", what, found, expected);
    }
}
