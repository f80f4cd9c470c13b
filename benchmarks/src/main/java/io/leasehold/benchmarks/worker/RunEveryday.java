package io.leasehold.benchmarks.worker;

import com.google.common.base.Preconditions;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Lists;
import io.leasehold.benchmarks.worker.EverydaySteps.Step;
import io.leasehold.benchmarks.workload.EverydayData;
import io.leasehold.benchmarks.workload.EverydayRow;
import io.leasehold.testsupport.rounds.Metric;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/// Runs one turn of an everyday workload. An operation of the load is one entry, and its latency that of a batch.
///
/// @param time how long it runs; for [EverydayRow#AFTER_REST], how long the client must have been idle before
public record RunEveryday(EverydayData data, List<Long> serverPids, EverydayRow row, int firstPuts, Duration time)
        implements Task<ImmutableMap<Metric, Double>> {
    private static final int GETS_AFTER_REST = 20;
    private static final long PACE_NANOS = 1_000_000;
    /// The kernel counts a process's time in such ticks.
    private static final long CPU_TICK_NANOS = 10_000_000;

    @Override
    public ImmutableMap<Metric, Double> perform(Workbench workbench) throws Exception {
        EverydaySteps steps = EverydaySteps.of(workbench, data);
        AtomicLong lastUseNanos = workbench.keep("last use", () -> new AtomicLong(System.nanoTime()));
        Histogram latencies = new Histogram(2);
        Callable<Long> work = prepare(steps, latencies);
        if (row == EverydayRow.AFTER_REST) {
            TimeUnit.NANOSECONDS.sleep(lastUseNanos.get() + time.toNanos() - System.nanoTime());
        }
        long counted = row == EverydayRow.HOT_KEY ? steps.client.increment() : 0;
        long tripsBefore = steps.client.roundTrips();
        long cpuBefore = cpuNanos();
        long startNanos = System.nanoTime();
        double operations = work.call();
        lastUseNanos.set(System.nanoTime());
        ImmutableMap<Metric, Double> figures = ImmutableMap.of(Metric.RATE, 1e9 * operations / (lastUseNanos.get() - startNanos),
                Metric.P50, latencies.getValueAtPercentile(50) / 1e3, Metric.P99, latencies.getValueAtPercentile(99) / 1e3,
                Metric.CPU_MICROS, Math.max(CPU_TICK_NANOS, cpuNanos() - cpuBefore) / 1e3 / operations,
                Metric.ROUND_TRIPS, (steps.client.roundTrips() - tripsBefore) / operations);
        Preconditions.checkState(row != EverydayRow.HOT_KEY || steps.client.increment() == counted + (long) operations + 1,
                "the counter has not grown by the %s increments of the turn", (long) operations);
        return figures;
    }

    private long cpuNanos() {
        return Stream.concat(Stream.of(ProcessHandle.current()), serverPids.stream().map(pid -> ProcessHandle.of(pid).orElseThrow()))
                .mapToLong(process -> process.info().totalCpuDuration().orElseThrow().toNanos()).sum();
    }

    /// Does what must not count, and returns the work, which tells how many operations it has done.
    private Callable<Long> prepare(EverydaySteps steps, Histogram latencies) throws Exception {
        if (row == EverydayRow.LOAD) {
            return () -> load(steps, latencies);
        }
        if (row == EverydayRow.FIRST_PUTS) {
            AtomicInteger next = new AtomicInteger(data.keys());
            return () -> repeat(() -> steps.put(next.getAndIncrement()), firstPuts, 0, latencies);
        }
        Step first = steps.stepOf(row);
        if (row == EverydayRow.AFTER_REST) {
            return () -> repeat(first, GETS_AFTER_REST, 0, latencies);
        }
        if (row == EverydayRow.PACED) {
            // A light load has no rests.
            repeat(first, GETS_AFTER_REST, 0, new Histogram(2));
            return () -> repeat(first, time.toNanos() / PACE_NANOS, PACE_NANOS, latencies);
        }
        List<Step> all = Lists.newArrayList(first);
        while (all.size() < row.threads) {
            all.add((row == EverydayRow.THREADS || row == EverydayRow.HOT_LOCK ? steps.ofThread(all.size()) : steps).stepOf(row));
        }
        return () -> inThreads(all, latencies);
    }

    private long load(EverydaySteps steps, Histogram latencies) throws Exception {
        for (int first = 0; first < data.keys(); first += EverydaySteps.LOAD_BATCH) {
            IdentityHashMap<byte[], byte[]> batch = steps.entries(first, data.keys());
            repeat(() -> steps.data.putAll(batch), 1, 0, latencies);
        }
        return data.keys();
    }

    /// @param paceNanos the least time from the start of one step to that of the next
    private static long repeat(Step step, long count, long paceNanos, Histogram latencies) throws Exception {
        for (long done = 0; done < count; done++) {
            long startNanos = System.nanoTime();
            step.run();
            long tookNanos = System.nanoTime() - startNanos;
            latencies.recordValue(tookNanos);
            LockSupport.parkNanos(paceNanos - tookNanos);
        }
        return count;
    }

    private long inThreads(List<Step> steps, Histogram latencies) throws InterruptedException, ExecutionException {
        long endNanos = System.nanoTime() + time.toNanos();
        Thread.Builder threads = row == EverydayRow.VIRTUAL ? Thread.ofVirtual() : Thread.ofPlatform();
        try (ExecutorService pool = Executors.newThreadPerTaskExecutor(threads.factory())) {
            for (Future<Histogram> loop : pool.invokeAll(steps.stream().<Callable<Histogram>>map(step -> () -> loop(step, endNanos))
                    .toList())) {
                latencies.add(loop.get());
            }
        }
        return latencies.getTotalCount();
    }

    private static Histogram loop(Step step, long endNanos) throws Exception {
        Histogram latencies = new Histogram(2);
        long nowNanos = System.nanoTime();
        do {
            long startNanos = nowNanos;
            step.run();
            nowNanos = System.nanoTime();
            latencies.recordValue(nowNanos - startNanos);
        } while (nowNanos - endNanos < 0);
        return latencies;
    }
}
