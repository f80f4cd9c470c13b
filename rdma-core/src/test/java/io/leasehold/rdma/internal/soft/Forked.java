package io.leasehold.rdma.internal.soft;

import io.leasehold.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/// Another JVM that runs one class of the tests; it ends with this object, and by itself when its standard input does.
///
/// @param process the JVM
/// @param output what it says
record Forked(Process process, BufferedReader output) implements AutoCloseable {
    /// Starts it.
    static Forked run(Class<?> main, String... arguments) throws IOException {
        Process process = Jvm.of(main).options("-Xmx256m").arguments(arguments).start();
        return new Forked(process, process.inputReader(StandardCharsets.UTF_8));
    }

    /// The next line that it says, in words.
    String[] words() throws IOException {
        String line = output.readLine();
        if (line == null) {
            throw new IOException("process " + process.pid() + " ended");
        }
        return line.split(" ");
    }

    /// In the other JVM: waits until whoever started it ends or lets go.
    static void awaitRelease() throws IOException {
        try (var input = new InputStreamReader(System.in, StandardCharsets.UTF_8)) {
            while (input.read() >= 0) {
                // Nobody writes.
            }
        }
    }

    /// Kills it, as `kill -9` does, and waits until it is gone.
    void kill() {
        process.destroyForcibly();
        try {
            process.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        kill();
    }
}
