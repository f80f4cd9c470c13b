package io.leasehold.benchmarks.report;

import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Trial;
import java.io.Serializable;
import java.util.List;
import org.HdrHistogram.Histogram;

/// What one run of a workload found.
///
/// @param operations how many were done
/// @param nanos in which time
/// @param latencies how long each took, in nanoseconds
public record Measured(long operations, long nanos, Histogram latencies) implements Serializable {
    public double perSecond() {
        return operations * 1e9 / nanos;
    }

    /// Repeats a step that does `count` things, on this thread, for some time.
    public static Measured repeat(Runnable step, int count, long nanos) {
        Histogram latencies = new Histogram(3);
        long start = System.nanoTime();
        long last = start;
        long done = 0;
        while (last - start < nanos) {
            step.run();
            done += count;
            long now = System.nanoTime();
            latencies.recordValueWithCount(now - last, count);
            last = now;
        }
        return new Measured(done, last - start, latencies);
    }

    /// Several that ran side by side, as one.
    public static Measured together(List<Measured> parts) {
        Histogram all = new Histogram(parts.getFirst().latencies());
        long operations = 0;
        long nanos = 0;
        for (Measured part : parts) {
            all.add(part.latencies());
            operations += part.operations();
            nanos = Math.max(nanos, part.nanos());
        }
        return new Measured(operations, nanos, all);
    }

    /// Adds rate and percentiles. Those above the median are corrected for coordinated omission where one operation follows the
    /// other: whatever kept one of them also kept those that would have been made meanwhile, one for each median time.
    ///
    /// @param isClosedLoop whether the next operation waited for this one
    public void report(boolean isClosedLoop, Trial.Sink sink) {
        long median = latencies.getValueAtPercentile(50);
        Histogram upper = isClosedLoop ? latencies.copyCorrectedForCoordinatedOmission(Math.max(1, median)) : latencies;
        sink.add(Metric.RATE, perSecond());
        sink.add(Metric.P50, median / 1e3);
        sink.add(Metric.P99, upper.getValueAtPercentile(99) / 1e3);
        sink.add(Metric.P999, upper.getValueAtPercentile(99.9) / 1e3);
    }
}
