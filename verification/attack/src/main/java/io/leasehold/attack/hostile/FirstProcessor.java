package io.leasehold.attack.hostile;

import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
    private static final Path TASKSET = Path.of("/usr/bin/taskset");
    /// So little that whoever could make it grow would end it.
    private static final String HEAP = "-Xmx96m";
    /// Counted before this process leaves the first one.
    private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();

    private static boolean canPlace() {
        return PROCESSORS > 1 && Files.isExecutable(TASKSET);
    }

    /// Starts a JVM that answers a line with a line, and ends with its standard input.
    ///
    /// @param placed whether it is to run on the first processor alone
    static Child start(Class<?> main, boolean placed, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(placed && canPlace() ? List.of(TASKSET.toString(), "-c", "0") : List.of());
        Jvm jvm = Jvm.of(main).options(HEAP, "-XX:+ExitOnOutOfMemoryError", "-Djava.util.logging.config.file=/dev/null",
                "--sun-misc-unsafe-memory-access=allow");
        if (placed) {
            // The optimizing compiler would take minutes of their processor whenever something new happens.
            jvm.options("-XX:TieredStopAtLevel=1");
        }
        command.addAll(jvm.arguments(arguments).command());
        return new Child(new ProcessBuilder(command));
    }

    /// Has this process run on the other processors from now on.
    static void leaveTheirProcessor() throws IOException {
        if (canPlace()) {
            new ProcessBuilder(TASKSET.toString(), "-a", "-c", "-p", "1-" + (PROCESSORS - 1),
                    Long.toString(ProcessHandle.current().pid())).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        }
    }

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
