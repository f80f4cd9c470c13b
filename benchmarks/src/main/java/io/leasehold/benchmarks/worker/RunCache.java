package io.leasehold.benchmarks.worker;

import com.google.common.collect.ImmutableMap;
import io.leasehold.benchmarks.workload.CacheStore;
import io.leasehold.benchmarks.workload.CacheTrace;
import io.leasehold.testsupport.rounds.Metric;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;

/// Runs one turn on a full cache. Of each 20 operations, 19 read Zipfian keys and one writes any key, which mostly evicts another.
public record RunCache(CacheStore.Opener server, int keys, Duration turn) implements Task<ImmutableMap<Metric, Double>> {
    public static final int THREADS = 16;
    private static final int OPERATIONS_PER_WRITE = 20;
    private static final int READS_PER_KEY = 2;

    @Override
    public ImmutableMap<Metric, Double> perform(Workbench workbench) throws Exception {
        int[] trace = workbench.keep("trace", () -> CacheTrace.ZIPF.generate(READS_PER_KEY * keys, keys, 0));
        CacheStore cache = workbench.keep("cache", () -> {
            CacheStore opened = server.open();
            double _ = opened.replay(trace);
            return opened;
        });
        LongAdder hits = new LongAdder();
        long writes = 0;
        long evictions = cache.evictions();
        long startNanos = System.nanoTime();
        try (ExecutorService pool = Executors.newFixedThreadPool(THREADS)) {
            Callable<Long> loop = () -> loop(cache, trace, hits, startNanos + turn.toNanos());
            for (Future<Long> ended : pool.invokeAll(Collections.nCopies(THREADS, loop))) {
                writes += ended.get();
            }
        }
        return ImmutableMap.of(Metric.RATE, 1e9 * writes * OPERATIONS_PER_WRITE / (System.nanoTime() - startNanos),
                Metric.HIT_RATE, hits.doubleValue() / (writes * (OPERATIONS_PER_WRITE - 1)),
                Metric.EVICTIONS, (double) (cache.evictions() - evictions) / writes);
    }

    private long loop(CacheStore cache, int[] trace, LongAdder hits, long endNanos) {
        RandomGenerator random = ThreadLocalRandom.current();
        long writes = 0;
        do {
            for (int i = 1; i < OPERATIONS_PER_WRITE; i++) {
                hits.add(cache.get(CacheStore.key(trace[random.nextInt(trace.length)])) == null ? 0 : 1);
            }
            cache.put(CacheStore.key(random.nextInt(keys)), new byte[CacheStore.VALUE_BYTES]);
            writes++;
        } while (System.nanoTime() - endNanos < 0);
        return writes;
    }
}
