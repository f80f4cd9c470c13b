package io.leasehold.trials;

import io.leasehold.testsupport.Jvm;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A JVM that runs a main class, and can be killed and stopped. For one thread.
public final class Child implements AutoCloseable {
    /// To the standard error: the standard output belongs to the program. The protobuf in Ratis would warn of Unsafe at each start.
    private static final List<String> JVM = List.of("-Xmx256m", "-Xlog:disable", "-Xlog:all=error:stderr",
            "--sun-misc-unsafe-memory-access=allow");

    private final Process process;
    private final BufferedWriter input;
    private @Nullable Process stop;

    private Child(Process process) {
        this.process = process;
        input = process.outputWriter();
    }

    public static Child start(Class<?> main, Object... arguments) throws IOException {
        return start(Jvm.of(main).arguments(List.of(arguments)), Map.of());
    }

    /// Starts `jvm` with further environment variables.
    public static Child start(Jvm jvm, Map<String, String> environment) throws IOException {
        ProcessBuilder builder = jvm.shortLived().options(JVM).builder().redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().putAll(environment);
        return new Child(builder.start());
    }

    /// Writes a line to its standard input; if it has died, nobody reads it.
    public void tell(String line) {
        try {
            input.write(line + "\n");
            input.flush();
        } catch (IOException _) {
            // Whoever waits for the answer will find out.
        }
    }

    /// What it writes.
    public InputStream output() {
        return process.getInputStream();
    }

    /// Sends SIGSTOP now, and SIGCONT after `time`. A process of its own does that, so that nobody stays stopped if this one dies.
    public void stop(Duration time) throws IOException {
        stop = new ProcessBuilder("sh", "-c", "kill -STOP $0 && sleep $1 && kill -CONT $0", Long.toString(process.pid()),
                Double.toString(time.toMillis() / 1e3)).inheritIO().start();
    }

    /// Whether it is stopped, or about to be.
    public boolean isStopped() {
        return stop != null && stop.isAlive();
    }

    /// Whether it runs or is stopped.
    public boolean isAlive() {
        return process.isAlive();
    }

    /// Sends SIGKILL, and waits until it is dead. What it has written can still be read.
    public void kill() throws InterruptedException {
        process.toHandle().destroyForcibly();
        process.waitFor();
    }

    /// The operating system's view of the process.
    public ProcessHandle handle() {
        return process.toHandle();
    }

    /// How it ended, or what it is doing.
    public String describe() {
        return "process " + process.pid() + (process.isAlive() ? " runs" : " ended with exit code " + process.exitValue());
    }

    /// Prints what its threads are doing.
    public void dump() throws IOException, InterruptedException {
        new ProcessBuilder(Jvm.tool("jcmd"), Long.toString(process.pid()), "Thread.print")
                .redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.to(Path.of("/dev/stderr").toFile()))
                .start().waitFor(10, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        process.destroyForcibly();
        if (stop != null) {
            // Nothing is left to resume, and the process number may soon be another's.
            List<ProcessHandle> sleepers = stop.descendants().toList();
            stop.destroyForcibly();
            sleepers.forEach(ProcessHandle::destroyForcibly);
        }
    }
}
