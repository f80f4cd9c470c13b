package io.leasehold.examples;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A JVM that runs a main class of this program; it stops when [#stop] closes its standard input, see [Lifeline].
public final class ChildProcess implements AutoCloseable {
    private static final Duration STOP_PATIENCE = Duration.ofSeconds(10);
    /// Exit codes above this one stand for a signal.
    private static final int SIGNALS = 128;
    /// A node tells its operator how large it can grow, which no example comes near.
    private static final Pattern NODE_SIZE = Pattern.compile("leasehold node \\d+ needs up to ");

    private final String name;
    private final Process process;
    private final BlockingQueue<String> firstLine = new ArrayBlockingQueue<>(1);
    private final CountDownLatch outputEnded = new CountDownLatch(1);

    private ChildProcess(String name, Process process) {
        this.name = name;
        this.process = process;
    }

    /// Starts `java MAINCLASS ARGUMENTS` with the class path of this process; its errors appear among ours.
    public static ChildProcess start(String name, String mainClass, List<String> arguments) throws IOException {
        return start(name, mainClass, arguments, Map.of());
    }

    /// As [#start(String, String, List)], with more variables in its environment, which other users cannot see.
    public static ChildProcess start(String name, String mainClass, List<String> arguments, Map<String, String> environment)
            throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // In its few seconds it would spend more on optimizing code than it gains.
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "--enable-native-access=ALL-UNNAMED"));
        // The protobuf inside Ratis uses Unsafe, and each durable node would warn of that.
        command.add("--sun-misc-unsafe-memory-access=allow");
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), mainClass));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().putAll(environment);
        Process process = builder.start();
        ChildProcess child = new ChildProcess(name, process);
        Thread.ofPlatform().daemon().name(name + " output").start(child::readOutput);
        return child;
    }

    private void readOutput() {
        try (BufferedReader output = process.inputReader()) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                if (!NODE_SIZE.matcher(line).lookingAt() && !firstLine.offer(line)) {
                    System.out.println(name + ": " + line);
                }
            }
        } catch (IOException | UncheckedIOException e) {
            // The process is gone; what it wanted to say is lost with it.
        } finally {
            outputEnded.countDown();
        }
    }

    /// The first line that the process printed.
    ///
    /// @throws IllegalStateException if there is none within `patience`
    public String awaitFirstLine(Duration patience) throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            @Nullable String line = firstLine.poll(50, TimeUnit.MILLISECONDS);
            if (line != null) {
                return line;
            }
            if (!process.isAlive() && firstLine.isEmpty()) {
                throw new IllegalStateException(describe() + " before it printed anything");
            }
            if (System.nanoTime() - start > TimeUnit.NANOSECONDS.convert(patience)) {
                throw new IllegalStateException(name + " printed nothing for " + patience.toSeconds() + " s");
            }
        }
    }

    /// The name that it was started under.
    public String name() {
        return name;
    }

    /// The number of the process.
    public long pid() {
        return process.pid();
    }

    /// Whether it runs.
    public boolean isAlive() {
        return process.isAlive();
    }

    /// Whether it has ended and all was well.
    public boolean hasSucceeded() {
        return !process.isAlive() && process.exitValue() == 0;
    }

    /// Whether a signal ended it.
    public boolean wasKilled() {
        return !process.isAlive() && process.exitValue() > SIGNALS;
    }

    /// Ends it with SIGKILL, as a crash would.
    public void kill() {
        process.destroyForcibly();
    }

    /// As [#kill], and returns when it is gone.
    void killAndWait() {
        process.destroyForcibly().onExit().join();
    }

    /// Asks it to stop, and kills it if it has not within 10 s.
    ///
    /// @return whether it stopped by itself, and in time
    /// @throws IllegalStateException if it has failed
    public boolean stop() throws InterruptedException {
        closeInput();
        if (!process.waitFor(STOP_PATIENCE.toMillis(), TimeUnit.MILLISECONDS) || process.exitValue() == Lifeline.OVERDUE) {
            kill();
            return false;
        }
        if (process.exitValue() != 0) {
            throw new IllegalStateException(describe());
        }
        return true;
    }

    /// Waits until it has ended by itself, and its last lines are passed on.
    ///
    /// @throws IllegalStateException if it has not ended well within `patience`
    public void awaitEnd(Duration patience) throws InterruptedException {
        if (!process.waitFor(patience)) {
            throw new IllegalStateException(describe() + " after " + patience.toSeconds() + " s");
        }
        boolean _ = outputEnded.await(STOP_PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
        if (process.exitValue() != 0) {
            throw new IllegalStateException(describe());
        }
    }

    /// What it is doing now, for messages.
    public String describe() {
        if (process.isAlive()) {
            return name + " (process " + pid() + ") is running";
        }
        int exit = process.exitValue();
        return name + " (process " + pid() + ") "
                + (exit > SIGNALS ? "was killed by signal " + (exit - SIGNALS) : "ended with exit code " + exit);
    }

    /// Kills it if it still runs.
    @Override
    public void close() {
        closeInput();
        process.destroyForcibly();
    }

    private void closeInput() {
        try {
            process.outputWriter().close();
        } catch (IOException e) {
            // It is gone already.
        }
    }
}
