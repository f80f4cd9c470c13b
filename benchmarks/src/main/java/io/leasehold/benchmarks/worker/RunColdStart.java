package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.workload.EverydayData;
import io.leasehold.benchmarks.workload.EverydayRow;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Runs [EverydayRow#COLD_MIXED] on an empty map, since loading one would warm the JVMs up. It returns the operations of each second.
public record RunColdStart(EverydayData data, int seconds) implements Task<long[]> {
    @Override
    public long[] perform(Workbench workbench) throws Exception {
        long startNanos = System.nanoTime();
        List<Callable<long[]>> loops = new ArrayList<>();
        for (int thread = 0; thread < EverydayRow.COLD_MIXED.threads; thread++) {
            EverydaySteps steps = EverydaySteps.of(workbench, data).ofThread(thread);
            loops.add(() -> loop(steps, startNanos));
        }
        List<long[]> counts = Crowd.all(loops);
        return IntStream.range(0, seconds).mapToLong(second -> counts.stream().mapToLong(own -> own[second]).sum()).toArray();
    }

    private long[] loop(EverydaySteps steps, long startNanos) throws Exception {
        long[] counts = new long[seconds];
        while (true) {
            steps.putOrMiss();
            long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
            if (second >= seconds) {
                return counts;
            }
            counts[(int) second]++;
        }
    }
}
