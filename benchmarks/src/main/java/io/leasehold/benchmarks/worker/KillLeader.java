package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.Workload;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/// Kills a server as `kill -9` does, and returns the nanoseconds until a write is acknowledged.
///
/// A new write begins at short intervals, whatever became of those before. A single caller would measure its client's timeout: etcd
/// drops a request that was forwarded to the dead leader, and reports that only seconds after the election.
public record KillLeader(Workload data, long pid) implements Task<Long> {
    public static final Duration INTERVAL = Duration.ofMillis(20);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private record Acknowledgement(long entry, long nanos) {
    }

    @Override
    public Long perform(Workbench workbench) throws Exception {
        MapStore store = workbench.map(data.map(), data.entries());
        Records records = new Records(data.valueBytes());
        // Each write has a new key, so reading it back shows that this very write was applied.
        AtomicLong unused = workbench.keep("unused entry", () -> new AtomicLong(data.entries()));
        BlockingQueue<Acknowledgement> acknowledged = new LinkedBlockingQueue<>();
        AtomicReference<Exception> failure = new AtomicReference<>();
        ProcessHandle leader = ProcessHandle.of(pid).orElseThrow();
        long start = System.nanoTime();
        if (!leader.destroyForcibly()) {
            throw new IllegalStateException("could not kill process " + pid);
        }
        while (System.nanoTime() - start < TIMEOUT.toNanos()) {
            Acknowledgement first = acknowledged.poll(INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
            if (first != null) {
                records.check(first.entry, store.get(Records.key(first.entry)));
                return first.nanos - start;
            }
            long entry = unused.getAndIncrement();
            Thread.startVirtualThread(() -> {
                try {
                    store.set(Records.key(entry), records.value(entry));
                    acknowledged.add(new Acknowledgement(entry, System.nanoTime()));
                } catch (Exception e) {
                    failure.set(e);
                }
            });
        }
        throw new IllegalStateException("no write was acknowledged within " + TIMEOUT.toSeconds() + " s of the kill", failure.get());
    }
}
