package io.leasehold.trials.soak;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Writes every sample to `soak.csv` at once, and plots an evenly thinned selection to `soak.svg`. Not thread-safe.
final class SampleLog implements AutoCloseable {
    private static final int PLOTTED_MAX = 2048;
    /// An interrupted run then also leaves a plot.
    private static final int SAMPLES_PER_PLOT = 60;

    private final Path directory;
    private final BufferedWriter csv;
    private List<Sample> plotted = new ArrayList<>();
    private long count;
    private long stride = 1;

    SampleLog(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        csv = Files.newBufferedWriter(directory.resolve("soak.csv"));
        csv.write(Sample.CSV_HEADER + "\n");
    }

    void add(Sample sample) throws IOException {
        csv.write(sample.csv() + "\n");
        csv.flush();
        // The plot always ends with the latest sample, which stays only if it falls on the stride.
        if (count > 0 && (count - 1) % stride != 0) {
            plotted.removeLast();
        }
        plotted.add(sample);
        count++;
        if (plotted.size() > PLOTTED_MAX && (count - 1) % stride == 0) {
            plotted = IntStream.range(0, plotted.size()).filter(index -> index % 2 == 0).mapToObj(plotted::get)
                    .collect(Collectors.toCollection(ArrayList::new));
            stride *= 2;
        }
        if (count % SAMPLES_PER_PLOT == 0) {
            plot();
        }
    }

    private void plot() throws IOException {
        Files.writeString(directory.resolve("soak.svg"), SvgPlot.of(plotted));
    }

    @Override
    public void close() throws IOException {
        csv.close();
        plot();
    }
}
