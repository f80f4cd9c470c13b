package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.subject.SessionClient;
import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteQueue;
import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/// Has threads wait in `take()` on an empty queue with default options. It measures the processor time of this process and of the node,
/// and then how long single elements take to reach a consumer.
public record IdleConsumers(int consumers, long nodePid, Duration warmUp, Duration window, int wakeUps)
        implements Task<IdleConsumers.Result> {
    /// Long enough for the consumers to stop polling and wait at the node again.
    private static final Duration WAKE_UP_PAUSE = Duration.ofMillis(50);
    private static final long HANG_SECONDS = 60;

    /// What waiting costs.
    ///
    /// @param clientCores the processor time of the consumers' process, divided by the elapsed time
    /// @param nodeCores the same for the node
    /// @param wakeUpMicros the median time from the start of `put` to the return of `take`
    public record Result(double clientCores, double nodeCores, double wakeUpMicros) implements Serializable {
    }

    @Override
    public Result perform(Workbench workbench) throws InterruptedException {
        Session session = workbench.client(SessionClient.class).session();
        ProcessHandle node = ProcessHandle.of(nodePid).orElseThrow();
        BlockingQueue<Long> latencies = new LinkedBlockingQueue<>();
        try (RemoteQueue<Long> queue = RemoteQueue.open(session, "idle", Codec.LONG)) {
            List<Thread> threads = Stream.generate(() -> Thread.ofPlatform().daemon().start(() -> consume(queue, latencies)))
                    .limit(consumers).toList();
            try {
                Thread.sleep(warmUp);
                long startNanos = System.nanoTime();
                long clientBefore = cpuNanos(ProcessHandle.current());
                long nodeBefore = cpuNanos(node);
                Thread.sleep(window);
                long clientNanos = cpuNanos(ProcessHandle.current()) - clientBefore;
                long nodeNanos = cpuNanos(node) - nodeBefore;
                double elapsedNanos = (double) (System.nanoTime() - startNanos);
                double wakeUpMicros = medianWakeUpNanos(queue, latencies) / 1e3;
                if (!threads.stream().allMatch(Thread::isAlive)) {
                    throw new IllegalStateException("a consumer has failed, so fewer than " + consumers + " were waiting");
                }
                return new Result(clientNanos / elapsedNanos, nodeNanos / elapsedNanos, wakeUpMicros);
            } finally {
                threads.forEach(Thread::interrupt);
            }
        }
    }

    private static void consume(RemoteQueue<Long> queue, BlockingQueue<Long> latencies) {
        try {
            while (true) {
                long sentNanos = queue.take();
                latencies.add(System.nanoTime() - sentNanos);
            }
        } catch (InterruptedException _) {
            // The measurement is over.
        }
    }

    private long medianWakeUpNanos(RemoteQueue<Long> queue, BlockingQueue<Long> latencies) throws InterruptedException {
        Histogram all = new Histogram(3);
        for (int i = 0; i < wakeUps; i++) {
            queue.put(System.nanoTime());
            all.recordValue(Objects.requireNonNull(latencies.poll(HANG_SECONDS, TimeUnit.SECONDS), "no consumer woke up"));
            Thread.sleep(WAKE_UP_PAUSE);
        }
        return all.getValueAtPercentile(50);
    }

    private static long cpuNanos(ProcessHandle process) {
        return process.info().totalCpuDuration().orElseThrow().toNanos();
    }
}
