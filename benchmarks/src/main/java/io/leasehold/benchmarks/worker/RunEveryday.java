package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.EverydayReport.Turn;
import io.leasehold.benchmarks.workload.EverydayRow;
import io.leasehold.benchmarks.workload.EverydayStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/// Runs one turn of an everyday workload on keys that are chosen uniformly, and checks each value that it reads. An operation of
/// the load is one entry, and its latency that of a batch.
///
/// @param keys how many there are; for [EverydayRow#FIRST_PUTS], how many it writes
/// @param turn how long it runs, unless the row runs once
public record RunEveryday(EverydayStore.Opener server, List<Long> serverPids, EverydayRow row, int keys, int valueBytes, Duration turn)
        implements Task<Turn> {
    private static final int LOAD_BATCH = 1000;

    static EverydayStore store(Workbench workbench, EverydayStore.Opener server, int sessions) throws Exception {
        return workbench.keep("everyday-" + sessions, () -> server.open(sessions));
    }

    @Override
    public Turn perform(Workbench workbench) throws Exception {
        EverydayStore store = store(workbench, server, row.sessions());
        long counted = row == EverydayRow.HOT_KEY ? store.increment("hot") : 0;
        Histogram latencies = new Histogram(2);
        long tripsBefore = store.roundTrips();
        long cpuBefore = cpuNanos();
        long startNanos = System.nanoTime();
        long operations = row.runsOnce() ? fill(store, latencies) : inThreads(store, latencies, startNanos + turn.toNanos());
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        Turn result = new Turn(operations / seconds, latencies.getValueAtPercentile(99) / 1e3,
                (cpuNanos() - cpuBefore) / 1e3 / operations, (double) (store.roundTrips() - tripsBefore) / operations);
        if (row == EverydayRow.HOT_KEY && store.increment("hot") != counted + operations + 1) {
            throw new IllegalStateException("the counter has not grown by the " + operations + " increments of the turn");
        }
        return result;
    }

    private long cpuNanos() {
        return Stream.concat(Stream.of(ProcessHandle.current()), serverPids.stream().map(pid -> ProcessHandle.of(pid).orElseThrow()))
                .mapToLong(process -> process.info().totalCpuDuration().orElseThrow().toNanos()).sum();
    }

    private long fill(EverydayStore store, Histogram latencies) {
        int step = row == EverydayRow.LOAD ? LOAD_BATCH : 1;
        for (int first = 0; first < keys; first += step) {
            Map<String, byte[]> batch = new HashMap<>();
            for (int i = first; row == EverydayRow.LOAD && i < Math.min(keys, first + step); i++) {
                batch.put(key(i), value(i));
            }
            long startNanos = System.nanoTime();
            if (batch.isEmpty()) {
                store.put("first:" + first, value(first));
            } else {
                store.putAll(batch);
            }
            latencies.recordValue(System.nanoTime() - startNanos);
        }
        return keys;
    }

    private long inThreads(EverydayStore store, Histogram latencies, long endNanos) throws InterruptedException, ExecutionException {
        Thread.Builder threads = row == EverydayRow.VIRTUAL ? Thread.ofVirtual() : Thread.ofPlatform();
        List<Callable<Histogram>> loops = IntStream.range(0, row.threads())
                .<Callable<Histogram>>mapToObj(number -> () -> loop(store.forThread(number), endNanos)).toList();
        try (ExecutorService pool = Executors.newThreadPerTaskExecutor(threads.factory())) {
            for (Future<Histogram> loop : pool.invokeAll(loops)) {
                latencies.add(loop.get());
            }
        }
        return latencies.getTotalCount();
    }

    private Histogram loop(EverydayStore store, long endNanos) throws InterruptedException {
        Histogram latencies = new Histogram(2);
        RandomGenerator random = ThreadLocalRandom.current();
        long nowNanos = System.nanoTime();
        do {
            long startNanos = nowNanos;
            operate(store, random);
            nowNanos = System.nanoTime();
            latencies.recordValue(nowNanos - startNanos);
        } while (nowNanos - endNanos < 0);
        return latencies;
    }

    private void operate(EverydayStore store, RandomGenerator random) throws InterruptedException {
        int number = random.nextInt(keys);
        if (row == EverydayRow.HOT_KEY) {
            store.increment("hot");
        } else if (row == EverydayRow.QUEUE) {
            check(store.putThenTake(value(0)), 0);
        } else if (row == EverydayRow.GET || random.nextBoolean()) {
            check(store.get(key(number)), number);
        } else {
            store.put(key(number), value(number));
        }
    }

    private static String key(int number) {
        return "user:" + number;
    }

    private byte[] value(int number) {
        return ByteBuffer.allocate(valueBytes).putInt(number).array();
    }

    private void check(byte @Nullable [] value, int number) {
        if (value == null || value.length != valueBytes || ByteBuffer.wrap(value).getInt() != number) {
            throw new IllegalStateException("the server returned a wrong value for " + key(number));
        }
    }
}
