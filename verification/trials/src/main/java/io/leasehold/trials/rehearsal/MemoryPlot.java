package io.leasehold.trials.rehearsal;

import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/// Draws a soak's live data and used memory over time, as SVG.
final class MemoryPlot {
    private static final int WIDTH = 880;
    private static final int HEIGHT = 300;

    record Sample(double seconds, long liveBytes, long usedBytes) {
    }

    private MemoryPlot() {
    }

    static String of(List<Sample> samples, long nodeBytes) {
        double seconds = samples.isEmpty() ? 1 : samples.getLast().seconds;
        return String.format(Locale.ROOT, """
                <svg xmlns='http://www.w3.org/2000/svg' viewBox='-60 -30 1000 360' font-family='sans-serif' font-size='12'>
                <rect x='-60' y='-30' width='1000' height='360' fill='white'/>
                <rect width='%1$d' height='%2$d' fill='none' stroke='#aaa'/>
                <text x='-8' y='4' text-anchor='end'>%3$d MiB</text>
                <text x='-8' y='%2$d' text-anchor='end'>0</text>
                <text x='%1$d' y='%2$d' dy='18' text-anchor='end'>%4$.1f min</text>
                <text y='-10' fill='#0072b2'>used at the node</text><polyline fill='none' stroke='#0072b2' points='%5$s'/>
                <text x='150' y='-10' fill='#d55e00'>live data</text><polyline fill='none' stroke='#d55e00' points='%6$s'/>
                </svg>
                """, WIDTH, HEIGHT, nodeBytes >> 20, seconds / 60, points(samples, Sample::usedBytes, seconds, nodeBytes),
                points(samples, Sample::liveBytes, seconds, nodeBytes));
    }

    private static String points(List<Sample> samples, ToLongFunction<Sample> bytes, double seconds, long nodeBytes) {
        return samples.stream().map(sample -> String.format(Locale.ROOT, "%.1f,%.1f", WIDTH * sample.seconds / seconds,
                HEIGHT * (1 - bytes.applyAsLong(sample) / (double) nodeBytes))).collect(Collectors.joining(" "));
    }
}
