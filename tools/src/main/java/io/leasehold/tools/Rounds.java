package io.leasehold.tools;

import io.leasehold.tools.Watch.Look;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/// Looking again and again, as options of a command.
final class Rounds {
    private static final double INTERVAL_MAX_SECONDS = 3600;
    private static final int PROBES_MAX = 1000;

    @Option(names = "--interval", paramLabel = "SECONDS", description = "time between two polls, 0.1 to 3600 (default: ${DEFAULT-VALUE})",
            defaultValue = "1", converter = SecondsConverter.class)
    private double intervalSeconds;

    @Option(names = "--count", paramLabel = "N", description = "ends after N intervals; 0 for never (default: 0)",
            defaultValue = "0")
    private long count;

    @Option(names = "--probes", paramLabel = "N",
            description = "how many probes of each kind a poll sends, 0 to " + PROBES_MAX + " (default: ${DEFAULT-VALUE})",
            defaultValue = "20")
    private int probes;

    /// What is shown of two looks.
    interface Screen {
        void show(List<Look> before, List<Look> now, double seconds);
    }

    /// Looks until the count is reached, or the thread is interrupted.
    ///
    /// @return the exit code: whether every node has answered at the last look
    int run(Watch watch, Screen screen) throws InterruptedException {
        if (!(intervalSeconds >= 0.1 && intervalSeconds <= INTERVAL_MAX_SECONDS)) {
            throw new IllegalArgumentException("--interval " + intervalSeconds + " is not 0.1 to 3600");
        }
        if (probes < 0 || probes > PROBES_MAX) {
            throw new IllegalArgumentException("--probes " + probes + " is no number from 0 to " + PROBES_MAX);
        }
        if (count < 0) {
            throw new IllegalArgumentException("--count " + count + " is negative");
        }
        List<Look> before = watch.look(probes);
        long beforeNanos = System.nanoTime();
        for (long i = 0; count == 0 || i < count; i++) {
            TimeUnit.NANOSECONDS.sleep((long) (intervalSeconds * 1e9));
            List<Look> now = watch.look(probes);
            long nanos = System.nanoTime();
            screen.show(before, now, (nanos - beforeNanos) / 1e9);
            before = now;
            beforeNanos = nanos;
        }
        return before.stream().allMatch(look -> look.report() != null) ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }
}
