package io.leasehold.trials.rehearsal;

import io.leasehold.rig.Replicas;
import io.leasehold.trials.driver.Fault;
import io.leasehold.trials.driver.TrialNodeMain;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Samples a soak's node once a second into `soak.csv`, and keeps `soak.svg` up to date, so that an interrupted run leaves both.
/// Thread-safe.
final class MemoryWatch implements AutoCloseable {
    private static final double LEFTOVER_SHARE_MAX = 0.02;
    private static final int PLOTTED_MAX = 2048;

    private final long nodeBytes;
    private final Path directory;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final List<MemoryPlot.Sample> plotted = new ArrayList<>();
    private final long begin = Span.now();
    private int thinned;

    MemoryWatch(long nodeBytes, Path directory) throws IOException {
        this.nodeBytes = nodeBytes;
        this.directory = Files.createDirectories(directory);
        Files.writeString(directory.resolve("soak.csv"), "seconds,live bytes,used bytes\n");
    }

    /// Returns the last check. When all data is removed, the memory must come back, although the crew still has the structures open.
    Runnable begin(Crew crew, Consumer<String> progress) {
        long limitBytes = sample(crew) + (long) (LEFTOVER_SHARE_MAX * nodeBytes);
        Future<?> sampling = timer.scheduleWithFixedDelay(() -> sample(crew), 1, 1, TimeUnit.SECONDS);
        return () -> {
            if (crew.terms.fault() != Fault.LEAK) {
                crew.empty();
            }
            Replicas.poll(() -> usedBytes(crew), _ -> false, "the node uses at most " + limitBytes + " bytes", used -> used <= limitBytes);
            if (!sampling.cancel(false)) {
                throw new AssertionError("the sampling has failed", sampling.exceptionNow());
            }
            progress.accept("all data is removed, and the node uses " + sample(crew) + " bytes; the limit is " + limitBytes);
        };
    }

    /// All bytes that the node cannot allocate, including those in quarantine. It blocks while the node is paused.
    private synchronized long usedBytes(Crew crew) {
        return nodeBytes - Long.parseLong(crew.node().ask(TrialNodeMain.FREE_BYTES));
    }

    private synchronized long sample(Crew crew) {
        long usedBytes = usedBytes(crew);
        long liveBytes = crew.subjects.stream().mapToLong(RehearsedHistory::liveBytes).sum();
        double seconds = (Span.now() - begin) / 1e9;
        // A full plot loses every other sample, one at a time from the oldest on.
        if (plotted.size() == PLOTTED_MAX) {
            plotted.remove(1 + thinned++ % (PLOTTED_MAX - 1));
        }
        plotted.add(new MemoryPlot.Sample(seconds, liveBytes, usedBytes));
        try {
            Files.writeString(directory.resolve("soak.csv"), String.format(Locale.ROOT, "%.1f,%d,%d\n", seconds, liveBytes, usedBytes),
                    StandardOpenOption.APPEND);
            Files.writeString(directory.resolve("soak.svg"), MemoryPlot.of(plotted, nodeBytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return usedBytes;
    }

    @Override
    public void close() {
        timer.close();
    }
}
