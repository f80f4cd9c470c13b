package io.leasehold.attack.hostile;

import io.leasehold.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Another JVM, that answers a line with a line and ends with its standard input.
record Neighbour(Process process, BufferedReader output, Writer input) implements AutoCloseable {
    private static final Path TASKSET = Path.of("/usr/bin/taskset");
    /// So little that whoever could make it grow would end it.
    private static final String HEAP = "-Xmx96m";
    /// Counted before this process leaves the first one.
    private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();

    private static boolean canPlace() {
        return PROCESSORS > 1 && Files.isExecutable(TASKSET);
    }

    /// Starts it.
    ///
    /// @param placed whether it is to run on the first processor alone
    static Neighbour start(Class<?> main, boolean placed, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(placed && canPlace() ? List.of(TASKSET.toString(), "-c", "0") : List.of());
        Jvm jvm = Jvm.of(main).options(HEAP, "-XX:+ExitOnOutOfMemoryError", "-Djava.util.logging.config.file=/dev/null",
                "--sun-misc-unsafe-memory-access=allow");
        if (placed) {
            // The optimizing compiler would take minutes of their processor whenever something new happens.
            jvm.options("-XX:TieredStopAtLevel=1");
        }
        command.addAll(jvm.arguments(arguments).command());
        Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        return new Neighbour(process, process.inputReader(StandardCharsets.UTF_8), process.outputWriter(StandardCharsets.UTF_8));
    }

    /// Has this process run on the other processors from now on.
    static void leaveTheirProcessor() throws IOException {
        if (canPlace()) {
            new ProcessBuilder(TASKSET.toString(), "-a", "-c", "-p", "1-" + (PROCESSORS - 1),
                    Long.toString(ProcessHandle.current().pid())).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        }
    }

    /// The next line that it says.
    String line() {
        try {
            String line = output.readLine();
            if (line == null) {
                throw new IllegalStateException("process " + process.pid() + " has ended");
            }
            return line;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Its answer.
    String ask() {
        try {
            input.write('\n');
            input.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("process " + process.pid() + " has ended", e);
        }
        return line();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
