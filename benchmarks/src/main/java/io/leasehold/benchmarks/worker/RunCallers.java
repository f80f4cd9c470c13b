package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.Workload;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import org.HdrHistogram.Histogram;

/// Has threads read and verify, or overwrite, random entries of a loaded map for some time. Each has one blocking call in flight.
public record RunCallers(Workload data, boolean writes, int callers, long nanos) implements Task<Measured> {
    private static final int DIGITS = 3;

    @Override
    public Measured perform(Workbench workbench) throws Exception {
        MapStore store = workbench.map(data.map(), data.entries());
        // The threads outlive the turn, so that a client with a connection for each thread does not connect while it is measured.
        ExecutorService threads = workbench.keep(callers + " callers", () -> Executors.newFixedThreadPool(callers));
        long start = System.nanoTime();
        List<Measured> parts = new ArrayList<>();
        for (Future<Measured> part : threads.invokeAll(Collections.<Callable<Measured>>nCopies(callers, () -> call(store, start)))) {
            parts.add(part.get());
        }
        return Measured.together(parts);
    }

    private Measured call(MapStore store, long start) throws Exception {
        Records records = new Records(data.valueBytes());
        Histogram latencies = new Histogram(DIGITS);
        long last = System.nanoTime();
        do {
            long entry = ThreadLocalRandom.current().nextLong(data.entries());
            if (writes) {
                store.set(Records.key(entry), records.value(entry));
            } else {
                records.check(entry, store.get(Records.key(entry)));
            }
            long now = System.nanoTime();
            latencies.recordValue(now - last);
            last = now;
        } while (last - start < nanos);
        return new Measured(latencies.getTotalCount(), last - start, latencies);
    }
}
