package io.leasehold.trials.driver;

import io.leasehold.rig.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.logging.FileHandler;
import java.util.logging.Handler;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import picocli.CommandLine;

/// Gives a command's run a temporary directory, which gets the log of this process and stays if the run fails.
public final class RunDirectory {
    // The JDK forgets the settings of a logger that nobody refers to.
    private static final Logger LOG = Logger.getLogger("");

    /// What runs there.
    public interface Run {
        /// Returns what went wrong.
        Optional<String> in(Path root) throws IOException;
    }

    private RunDirectory() {
    }

    /// Returns what went wrong.
    public static Optional<String> use(Run run) throws IOException {
        Stream.of(LOG.getHandlers()).forEach(LOG::removeHandler);
        Path root = Files.createTempDirectory("leasehold-rehearsal");
        Handler log = new FileHandler(root.resolve("log").toString());
        log.setFormatter(new SimpleFormatter());
        LOG.addHandler(log);
        Optional<String> failure;
        try {
            failure = run.in(root);
        } finally {
            LOG.removeHandler(log);
            log.close();
        }
        if (failure.isEmpty()) {
            Directories.delete(root);
        }
        return failure.map(text -> text + "\n  the log and the nodes' files are in " + root);
    }

    /// Prints how the run has ended, and returns the exit status.
    public static int report(Run run) throws IOException {
        Optional<String> failure = use(run);
        IO.println(failure.map(text -> "FAILED: " + text).orElse("passed"));
        return failure.isEmpty() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }
}
