package io.leasehold.attack.hostile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// The time that some processes had the first processor for themselves: all but what others took of it. So a machine that is busy with
/// other things changes no result.
///
/// @param own those who are placed there
record FirstProcessor(List<Process> own) {
    private static final Path STATISTICS = Path.of("/proc/stat");
    private static final String NAME = "cpu0 ";
    /// Where the time is in the line that it was idle, or waited for disks.
    private static final List<Integer> IDLE = List.of(4, 5);
    /// Where the time of guests begins, which is counted among the rest.
    private static final int GUESTS = 9;
    private static final long TICK_NANOS = 10_000_000;

    /// Nanoseconds since any time; where there are no statistics, as the clock says.
    long nanos() {
        long now = System.nanoTime();
        try {
            String line = Files.readAllLines(STATISTICS).stream().filter(one -> one.startsWith(NAME)).findFirst().orElseThrow();
            String[] words = line.split("\\s+");
            long busy = 0;
            for (int i = 1; i < Math.min(words.length, GUESTS); i++) {
                busy += IDLE.contains(i) ? 0 : Long.parseLong(words[i]) * TICK_NANOS;
            }
            long ours = own.stream().mapToLong(process -> process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos()).sum();
            return now - (busy - ours);
        } catch (IOException | java.util.NoSuchElementException e) {
            return now;
        }
    }
}
