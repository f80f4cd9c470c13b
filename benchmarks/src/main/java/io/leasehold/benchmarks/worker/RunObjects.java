package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.workload.ObjectWorkload;
import io.leasehold.benchmarks.workload.Zipfian;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Runs one turn of a workload, and loads its items before the first. Each caller has one blocking call in flight.
public record RunObjects(ObjectWorkload.Opener subject, ObjectWorkload workload, int items, long seed, long nanos)
        implements Task<Measured> {
    public static final int CALLERS = 64;

    @Override
    public Measured perform(Workbench workbench) throws Exception {
        ObjectWorkload.Store store = workbench.keep("store", subject::open);
        ExecutorService threads = workbench.keep("callers", () -> Executors.newFixedThreadPool(CALLERS));
        Zipfian popular = workbench.zipfian(items);
        List<SplittableRandom> randoms = workbench.keep(workload.name(), () -> {
            List<SplittableRandom> all = Stream.generate(new SplittableRandom(seed)::split).limit(CALLERS).toList();
            return onEach(threads, caller -> {
                for (long item = caller; item < items; item += CALLERS) {
                    workload.load(store, item, popular, all.get(caller));
                }
                return all.get(caller);
            });
        });
        long startNanos = System.nanoTime();
        Measured all = Measured.together(onEach(threads, caller -> Measured.repeat(
                () -> workload.step(store, items, popular, randoms.get(caller)), 1, nanos - (System.nanoTime() - startNanos))));
        return new Measured(all.operations(), System.nanoTime() - startNanos, all.latencies());
    }

    private static <T> List<T> onEach(ExecutorService threads, IntFunction<T> work) {
        return IntStream.range(0, CALLERS).mapToObj(caller -> CompletableFuture.supplyAsync(() -> work.apply(caller), threads)).toList()
                .stream().map(CompletableFuture::join).toList();
    }
}
