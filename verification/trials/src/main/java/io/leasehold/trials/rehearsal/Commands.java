package io.leasehold.trials.rehearsal;

import com.google.common.base.Ascii;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rig.TestEntryPoints;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine;

/// Runs the commands of `leasehold` in this JVM, since one of their own would take longer to start than most faults last. Thread-safe.
///
/// @param options what each command needs to be admitted
record Commands(List<Object> options, Consumer<String> diary) {
    static final String MAIN = "io.leasehold.tools.LeaseholdMain";
    private static final Duration HANG = Duration.ofMinutes(3);

    /// Returns the exit status.
    int run(List<String> nodes, Object... words) {
        return runUntil(HANG, nodes, words);
    }

    /// Interrupts the command after `patience`.
    int runUntil(Duration patience, List<String> nodes, Object... words) {
        String[] line = Stream.of(List.of(words), List.of("--node", String.join(",", nodes)), options).flatMap(List::stream)
                .map(Object::toString).toArray(String[]::new);
        StringWriter errors = new StringWriter();
        Span span = new Span();
        FutureTask<Integer> command = new FutureTask<>(() -> ((CommandLine) TestEntryPoints.call(MAIN, "commandLineFor", (Object) line))
                .setOut(new PrintWriter(new StringWriter())).setErr(new PrintWriter(errors)).execute(line));
        Thread thread = Thread.ofPlatform().daemon().name("command").start(command);
        Uninterruptibles.joinUninterruptibly(thread, patience);
        boolean isInterrupted = !command.isDone();
        if (isInterrupted && !patience.equals(HANG)) {
            thread.interrupt();
            Uninterruptibles.joinUninterruptibly(thread, HANG);
        }
        if (!command.isDone()) {
            throw new AssertionError(List.of(words) + " hangs at " + List.of(thread.getStackTrace()));
        }
        if (command.state() == Future.State.FAILED) {
            throw new AssertionError(List.of(words) + " has crashed", command.exceptionNow());
        }
        diary.accept(List.of(words) + (isInterrupted ? " is interrupted and" : "") + " exits with " + command.resultNow() + ", "
                + span.finish() + " " + Ascii.truncate(errors.toString().strip().replace("\n", " | "), 600, "..."));
        return command.resultNow();
    }
}
