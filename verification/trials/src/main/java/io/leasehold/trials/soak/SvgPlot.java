package io.leasehold.trials.soak;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/// Draws samples over time in three panels: memory, threads and file descriptors.
final class SvgPlot {
    private static final int LEFT = 60;
    private static final int WIDTH = 880;
    private static final int HEIGHT = 180;
    private static final int MARGIN = 40;
    private static final int PANEL_HEIGHT = HEIGHT + 2 * MARGIN;
    private static final int TICKS = 4;
    private static final List<String> COLOURS = List.of("#0072b2", "#d55e00");
    private static final List<Panel> PANELS = List.of(
            new Panel("Memory in MiB", List.of(new Series("used at the node", sample -> Sample.mebibytes(sample.usedBytes())),
                    new Series("live data", sample -> Sample.mebibytes(sample.liveBytes())))),
            new Panel("Threads", List.of(new Series("node", Sample::nodeThreads), new Series("client 0", Sample::clientThreads))),
            new Panel("File descriptors",
                    List.of(new Series("node", Sample::nodeDescriptors), new Series("client 0", Sample::clientDescriptors))));

    private record Series(String name, ToDoubleFunction<Sample> value) {
    }

    private record Panel(String title, List<Series> series) {
    }

    private SvgPlot() {
    }

    static String of(List<Sample> samples) {
        StringBuilder svg = new StringBuilder(String.format(Locale.ROOT,
                "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='12'>%n"
                        + "<rect width='100%%' height='100%%' fill='white'/>%n", WIDTH + 2 * LEFT, PANELS.size() * PANEL_HEIGHT));
        for (int index = 0; index < PANELS.size(); index++) {
            svg.append(String.format(Locale.ROOT, "<g transform='translate(%d %d)'>%n", LEFT, index * PANEL_HEIGHT + MARGIN));
            draw(svg, PANELS.get(index), samples);
            svg.append("</g>\n");
        }
        return svg.append("</svg>\n").toString();
    }

    private static void draw(StringBuilder svg, Panel panel, List<Sample> samples) {
        double seconds = Math.max(1, samples.stream().mapToDouble(Sample::seconds).max().orElse(0));
        double highest = panel.series().stream().flatMapToDouble(series -> samples.stream().mapToDouble(series.value())).max().orElse(0);
        double top = TICKS * (Math.floor(highest / TICKS) + 1);
        svg.append(text(0, -10, "start", "black", panel.title()));
        for (int tick = 0; tick <= TICKS; tick++) {
            int y = HEIGHT - tick * HEIGHT / TICKS;
            svg.append(String.format(Locale.ROOT, "<path d='M0 %d h%d' stroke='#ddd'/>%n", y, WIDTH));
            svg.append(text(-8, y + 4, "end", "black", Long.toString(Math.round(top * tick / TICKS))));
            svg.append(text(tick * WIDTH / TICKS, HEIGHT + 18, "middle", "black",
                    String.format(Locale.ROOT, "%.1f min", seconds / 60 * tick / TICKS)));
        }
        for (int index = 0; index < panel.series().size(); index++) {
            Series series = panel.series().get(index);
            String points = samples.stream().map(sample -> String.format(Locale.ROOT, "%.1f,%.1f", WIDTH * sample.seconds() / seconds,
                    HEIGHT * (1 - series.value().applyAsDouble(sample) / top))).collect(Collectors.joining(" "));
            svg.append(String.format(Locale.ROOT, "<polyline fill='none' stroke='%s' points='%s'/>%n", COLOURS.get(index), points));
            svg.append(text(WIDTH - index * WIDTH / 6, -10, "end", COLOURS.get(index), series.name()));
        }
    }

    private static String text(int x, int y, String anchor, String colour, String text) {
        return String.format(Locale.ROOT, "<text x='%d' y='%d' text-anchor='%s' fill='%s'>%s</text>%n", x, y, anchor, colour, text);
    }
}
