package io.leasehold.trials.driver;

import com.google.common.base.Splitter;
import java.util.List;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import picocli.CommandLine;

/// How a process of a trial is set up, talks to its parent, and ends.
public final class TrialProcess {
    private static final int CRASHED = 3;
    // The JDK forgets the level of a logger that nobody refers to.
    private static final Logger LIBRARY_LOG = Logger.getLogger("io.leasehold");

    private TrialProcess() {
    }

    /// Runs a picocli command, and exits. It kills the children that are left, since a paused one would not notice its parent's end.
    public static void runCommand(Object command, String[] arguments) {
        Runtime.getRuntime().addShutdownHook(
                new Thread(() -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
        System.exit(new CommandLine(command).execute(arguments));
    }

    /// The library warns of every session and connection that ends, which is routine in a trial.
    public static void muteWarnings() {
        LIBRARY_LOG.setLevel(Level.SEVERE);
    }

    /// Makes an uncaught exception end the process, so that its parent notices.
    public static void haltOnFailure() {
        Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
            failure.printStackTrace();
            // The parent reports only the end of the log, which a long trace would fill.
            System.err.println(failure);
            Runtime.getRuntime().halt(CRASHED);
        });
    }

    /// Passes on the words of each line of input, and halts when that ends with the parent.
    public static void followParent(Consumer<List<String>> action) {
        for (String line = IO.readln(); line != null; line = IO.readln()) {
            action.accept(Splitter.on(' ').splitToList(line));
        }
        Runtime.getRuntime().halt(0);
    }

    /// Prints a line in one write. A pipe takes a short one whole or not at all, and keeps it when its writer is killed.
    public static void tellParent(String line) {
        IO.print(line + "\n");
    }
}
