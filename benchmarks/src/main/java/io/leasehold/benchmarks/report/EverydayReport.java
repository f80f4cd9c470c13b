package io.leasehold.benchmarks.report;

import com.google.common.collect.Table;
import com.google.common.collect.Tables;
import com.google.common.primitives.Doubles;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.CategoryChart;
import org.knowm.xchart.CategoryChartBuilder;
import org.knowm.xchart.style.Styler;

/// The turns of `bench everyday`, as a table, as targets and as a plot. Not thread-safe.
public final class EverydayReport {
    /// The subject that the others are compared with.
    public static final String BASELINE = "Redis";

    /// Follows the name of a subject that uses TLS.
    public static final String WITH_TLS = " with TLS";

    private static final double TLS_SHARE_MIN = 0.8;
    private static final double P99_RATIO_MAX = 2;
    private static final int PLOT_WIDTH = 1000;
    private static final int PLOT_HEIGHT = 640;
    private static final Map<String, String> LEGEND = Map.of(BASELINE, "Jedis", "TCP", "Leasehold, TCP", "shared memory",
            "Leasehold, shared memory");

    /// By workload and subject, in the order in which they ran.
    private final Table<String, String, List<Turn>> turns = Tables.newCustomTable(new LinkedHashMap<>(), LinkedHashMap::new);

    /// What one subject did in one turn.
    ///
    /// @param cpuMicros of client and server together, per operation
    /// @param roundTrips per operation
    public record Turn(double perSecond, double p99Micros, double cpuMicros, double roundTrips) implements Serializable {
    }

    public void add(String workload, String subject, Turn turn) {
        turns.row(workload).computeIfAbsent(subject, _ -> new ArrayList<>()).add(turn);
    }

    private List<Double> figures(String workload, String subject, ToDoubleFunction<Turn> figure) {
        return turns.row(workload).getOrDefault(subject, List.of()).stream().map(figure::applyAsDouble).toList();
    }

    private double median(String workload, String subject, ToDoubleFunction<Turn> figure) {
        return Spread.of(Doubles.toArray(figures(workload, subject, figure))).median();
    }

    /// The median of the turns' ratios to the baseline; NaN without one.
    private double ratio(String workload, String subject, ToDoubleFunction<Turn> figure) {
        return ratio(workload, subject, BASELINE, figure);
    }

    private double ratio(String workload, String subject, String baseline, ToDoubleFunction<Turn> figure) {
        return turns.contains(workload, baseline)
                ? Ratio.of(figures(workload, subject, figure), figures(workload, baseline, figure)).median() : Double.NaN;
    }

    public static String header() {
        return String.format(Locale.ROOT, "%-36s %-14s %10s %8s %10s %10s %11s", "workload", "subject", "ops/s", "x Redis", "p99 µs",
                "CPU µs/op", "round trips");
    }

    /// One line for each subject, with the medians of its turns.
    public List<String> lines(String workload) {
        return turns.row(workload).keySet().stream().map(subject -> String.format(Locale.ROOT,
                "%-36s %-14s %,10.0f %8.2f %,10.0f %10.1f %11.2f", workload, subject, median(workload, subject, Turn::perSecond),
                ratio(workload, subject, Turn::perSecond), median(workload, subject, Turn::p99Micros),
                median(workload, subject, Turn::cpuMicros), median(workload, subject, Turn::roundTrips))).toList();
    }

    /// The targets for the throughput and for the p99 latency.
    public List<Bar> targets(String workload, String subject, double least) {
        double p99 = ratio(workload, subject, Turn::p99Micros);
        return List.of(speedTarget(workload, subject, least),
                target(workload + ", " + subject + ": p99 at most twice that of Redis", p99, p99 <= P99_RATIO_MAX));
    }

    /// The target for the throughput alone.
    public Bar speedTarget(String workload, String subject, double least) {
        double speed = ratio(workload, subject, Turn::perSecond);
        return target(workload + ", " + subject + ": at least " + least + " times Redis", speed, speed >= least);
    }

    /// The target for the geometric mean of a subject's throughput in all workloads, as a multiple of Redis's.
    public Bar meanTarget(String subject, double least) {
        double mean = geometricMean(turns.rowKeySet(), subject, BASELINE);
        return target("geometric mean, " + subject + ": at least " + least + " times Redis", mean, mean >= least);
    }

    /// A line with a subject's operations in each second.
    public static String secondsLine(String subject, long[] counts) {
        return String.format(Locale.ROOT, "%-14s", subject)
                + LongStream.of(counts).mapToObj(count -> String.format(Locale.ROOT, " %,10d", count)).collect(Collectors.joining());
    }

    /// The target for the share of its throughput that a subject keeps with TLS.
    public Bar tlsTarget(String workload, String subject) {
        return tlsTarget(workload, List.of(workload), subject);
    }

    /// The same target for the geometric mean of all workloads.
    public Bar overallTlsTarget(String subject) {
        return tlsTarget("all workloads", turns.rowKeySet(), subject);
    }

    private Bar tlsTarget(String label, Collection<String> workloads, String subject) {
        double kept = keptWithTls(workloads, subject);
        double keptByRedis = keptWithTls(workloads, BASELINE);
        return target(String.format(Locale.ROOT, "%s, %s: TLS keeps %.1f, or Redis's %.2f", label, subject, TLS_SHARE_MIN, keptByRedis),
                kept, kept >= TLS_SHARE_MIN || kept >= keptByRedis);
    }

    private double keptWithTls(Collection<String> workloads, String subject) {
        return geometricMean(workloads, subject + WITH_TLS, subject);
    }

    private double geometricMean(Collection<String> workloads, String subject, String baseline) {
        return Math.exp(workloads.stream().mapToDouble(workload -> Math.log(ratio(workload, subject, baseline, Turn::perSecond))).average()
                .orElse(Double.NaN));
    }

    /// A target whose `ratio` is NaN was not measured.
    public static Bar target(String wanted, double ratio, boolean holds) {
        if (Double.isNaN(ratio)) {
            return new Bar(wanted, "-", Bar.Verdict.NOT_MEASURED);
        }
        return new Bar(wanted, String.format(Locale.ROOT, "%.2f", ratio), holds ? Bar.Verdict.HOLDS : Bar.Verdict.FALLS_SHORT);
    }

    /// Writes the ratios of the throughput as a PNG.
    public void plot(Path file) throws IOException {
        CategoryChart chart = new CategoryChartBuilder().width(PLOT_WIDTH).height(PLOT_HEIGHT)
                .title("Default options on the software fabric").yAxisTitle("throughput as a multiple of Jedis").build();
        // XChart centres a rotated label under its bars, so only an upright one points at them.
        chart.getStyler().setXAxisLabelRotation(90).setLegendPosition(Styler.LegendPosition.OutsideE);
        List<String> workloads = List.copyOf(turns.rowKeySet());
        for (String subject : turns.columnKeySet()) {
            chart.addSeries(LEGEND.getOrDefault(subject, subject), workloads,
                    workloads.stream().map(workload -> ratio(workload, subject, Turn::perSecond)).toList());
        }
        BitmapEncoder.saveBitmap(chart, file.toString(), BitmapEncoder.BitmapFormat.PNG);
    }
}
