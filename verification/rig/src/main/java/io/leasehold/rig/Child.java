package io.leasehold.rig;

import com.google.common.base.Stopwatch;
import com.google.common.base.Verify;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A child process that talks in lines, and can be paused and killed. Any thread may signal it, and one at a time may talk to it.
public final class Child implements Closeable {
    private static final Duration POLL = Duration.ofMillis(1);
    private static final Duration DISMISSAL = Duration.ofSeconds(10);
    private static final int LOG_CHARS_MAX = 2000;

    private final Process process;
    private final @Nullable File log;
    private volatile @Nullable Process pauser;

    /// Starts a command. Unless its standard error is redirected, it shares that of this process.
    public Child(ProcessBuilder command) throws IOException {
        log = command.redirectError().file();
        process = (log == null ? command.redirectError(ProcessBuilder.Redirect.INHERIT) : command).start();
    }

    /// Starts a main class in a [#small] JVM.
    public static Child start(Class<?> main, Object... arguments) throws IOException {
        return new Child(small(Jvm.of(main)).arguments(List.of(arguments)).builder());
    }

    /// Makes a JVM start quickly, take little memory, and leave its standard output to the program.
    public static Jvm small(Jvm jvm) {
        return jvm.shortLived().options("-Xmx256m", "-Xlog:disable", "-Xlog:all=error:stderr", TestNode.ALLOW_UNSAFE);
    }

    public Process process() {
        return process;
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /// Writes a line to its standard input. If it has died, whoever waits for the response finds out.
    public void tell(String line) {
        new PrintWriter(process.outputWriter(StandardCharsets.UTF_8), true).println(line);
    }

    /// Its standard output, for a reader that needs no deadline.
    public BufferedReader output() {
        return process.inputReader(StandardCharsets.UTF_8);
    }

    /// Returns its next line.
    ///
    /// @throws IllegalStateException if it ends or hangs instead
    public String readLine() {
        FutureTask<Optional<String>> line = new FutureTask<>(() -> Optional.ofNullable(output().readLine()));
        Thread.ofPlatform().daemon().start(line);
        try {
            return Uninterruptibles.getUninterruptibly(line, TestCluster.LONG).orElseThrow(
                    () -> new IllegalStateException(endsWithin(TestCluster.LONG) ? describe() : "no more output: " + describe()));
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("no output: " + describe(), e);
        }
    }

    /// Writes a line, and returns the next one that it prints.
    public String ask(String line) {
        tell(line);
        return readLine();
    }

    /// Sends SIGSTOP now, and SIGCONT after `time`. A shell does that, so that the child does not stay paused if this process dies.
    public void pause(Duration time) {
        pauser = shell("kill -STOP $0 && sleep " + time.toMillis() / 1e3 + " && kill -CONT $0");
    }

    /// Whether a [#pause] lasts, or is about to begin.
    public boolean isPaused() {
        Process last = pauser;
        return last != null && last.isAlive();
    }

    void signal(String name) {
        if (isAlive()) {
            Verify.verify(endsWithin(shell("kill -" + name + " $0"), TestCluster.LONG), "SIG%s is not sent", name);
        }
    }

    private Process shell(String script) {
        try {
            return new ProcessBuilder("sh", "-c", script, Long.toString(process.pid())).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Sends SIGKILL, and waits until it is dead. What it has printed can still be read.
    public void kill() {
        process.toHandle().destroyForcibly();
        Verify.verify(endsWithin(TestCluster.LONG), "process %s outlives SIGKILL", process.pid());
    }

    /// Closes its standard input, and kills it and its descendants if that does not end it within seconds.
    public void dismiss() {
        new PrintWriter(process.outputWriter(StandardCharsets.UTF_8)).close();
        if (!endsWithin(DISMISSAL)) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
        }
        close();
    }

    boolean endsWithin(Duration timeout) {
        return endsWithin(process, timeout);
    }

    /// It polls, because [Process#onExit] needs the common pool, which a test may have filled.
    private static boolean endsWithin(Process process, Duration timeout) {
        for (Stopwatch watch = Stopwatch.createStarted(); process.isAlive() && watch.elapsed().compareTo(timeout) < 0;) {
            Uninterruptibles.sleepUninterruptibly(POLL);
        }
        return !process.isAlive();
    }

    /// Its standard error so far, if that goes to a file.
    public String log() {
        try {
            return log == null ? "" : Files.readString(log.toPath());
        } catch (IOException e) {
            return e.toString();
        }
    }

    /// Whether it runs or how it has ended, and the end of its log.
    public String describe() {
        String text = log();
        return "process " + process.pid() + (isAlive() ? " runs" : " ended with exit code " + process.exitValue())
                + (text.isEmpty() ? "" : "; " + log + " ends with: " + text.substring(Math.max(0, text.length() - LOG_CHARS_MAX)));
    }

    /// Prints the stacks of a JVM's threads.
    public void dump() throws IOException, InterruptedException {
        new ProcessBuilder(Jvm.tool("jcmd"), Long.toString(process.pid()), "Thread.print").redirectErrorStream(true)
                .redirectOutput(new File("/dev/stderr")).start().waitFor(10, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        kill();
        Process last = pauser;
        if (last != null) {
            // Nothing is left to resume, and the process number may soon be another's.
            Stream.concat(Stream.of(last.toHandle()), last.descendants()).toList().forEach(ProcessHandle::destroyForcibly);
        }
    }
}
