package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.QueueStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The queue of a client that implements the JDK's interface.
record JdkQueueStore(BlockingQueue<byte[]> queue) implements QueueStore {
    @Override
    public void put(byte[] element) throws InterruptedException {
        queue.put(element);
    }

    @Override
    public byte @Nullable [] take(Duration patience) throws InterruptedException {
        return queue.poll(patience.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public void putAll(List<byte[]> elements) {
        queue.addAll(elements);
    }

    @Override
    public int takeAll(int most, Duration patience) throws InterruptedException {
        List<byte[]> taken = new ArrayList<>();
        return queue.drainTo(taken, most) > 0 ? taken.size() : take(patience) == null ? 0 : 1;
    }
}
