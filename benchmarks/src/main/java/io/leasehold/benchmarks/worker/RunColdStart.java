package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.workload.EverydayRow;
import io.leasehold.benchmarks.workload.EverydayStore;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// Runs the workload [EverydayRow#THREADS] on an empty map, since loading one would warm the JVMs up. It returns the operations of each
/// second.
public record RunColdStart(EverydayStore.Opener server, int keys, int valueBytes, int seconds) implements Task<long[]> {
    @Override
    public long[] perform(Workbench workbench) throws Exception {
        EverydayStore store = RunEveryday.store(workbench, server, EverydayRow.THREADS.sessions());
        long startNanos = System.nanoTime();
        List<Callable<long[]>> loops = IntStream.range(0, EverydayRow.THREADS.threads())
                .<Callable<long[]>>mapToObj(number -> () -> loop(store.forThread(number), startNanos)).toList();
        long[] sums = new long[seconds];
        try (ExecutorService pool = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
            for (Future<long[]> loop : pool.invokeAll(loops)) {
                long[] counts = loop.get();
                IntStream.range(0, seconds).forEach(second -> sums[second] += counts[second]);
            }
        }
        return sums;
    }

    private long[] loop(EverydayStore store, long startNanos) {
        long[] counts = new long[seconds];
        RandomGenerator random = ThreadLocalRandom.current();
        byte[] value = new byte[valueBytes];
        while (true) {
            String key = "user:" + random.nextInt(keys);
            if (random.nextBoolean()) {
                store.put(key, value);
            } else {
                byte[] found = store.get(key);
                if (found != null && found.length != valueBytes) {
                    throw new IllegalStateException("the server returned a wrong value for " + key);
                }
            }
            long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
            if (second >= seconds) {
                return counts;
            }
            counts[(int) second]++;
        }
    }
}
