package io.leasehold.trials.rehearsal;

import com.google.common.base.Stopwatch;
import io.leasehold.rig.Directories;
import io.leasehold.trials.driver.TrialProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.logging.FileHandler;
import java.util.logging.Handler;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The program `bin/leasehold rehearse`.
@Command(name = "bin/leasehold rehearse", mixinStandardHelpOptions = true,
        description = "Draws a deployment, structures, an operator's actions and faults from each seed, and runs them while an application"
                + " works. A model of each structure judges what the application sees.",
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {"0:it has found nothing", "1:a run has failed", "2:the command line is wrong"})
final class RehearseMain implements Callable<Integer> {
    // The JDK forgets the settings of a logger that nobody refers to.
    private static final Logger LOG = Logger.getLogger("");
    private static final int SKIPS_MAX = 100_000;

    @Option(names = "--minutes", paramLabel = "N", defaultValue = "10",
            description = "for how long it begins new runs; with 0 it makes one (default: ${DEFAULT-VALUE})")
    private double minutes;

    @Option(names = "--seed", paramLabel = "S", description = "that of the first run; each further one has the next (default: a new one)")
    private long seed = new SecureRandom().nextLong(1L << 40);

    @Option(names = "--shorten", paramLabel = "N", defaultValue = "10",
            description = "how many runs it may spend on leaving steps out of a plan that has failed (default: ${DEFAULT-VALUE})")
    private int shortenings;

    @Option(names = "--only", paramLabel = "ACTION", split = ",",
            description = "runs only the scenes with one of these actions, and skips seeds without any: ${COMPLETION-CANDIDATES}")
    private Set<Action> wanted = EnumSet.allOf(Action.class);

    @Option(names = "--release", paramLabel = "CLASS_PATH", description = "runs all nodes as processes of an earlier release")
    private String release = "";

    @Option(names = "--verbose", description = "also prints each step and command")
    private boolean isVerbose;

    private final Coverage coverage = new Coverage();

    public static void main(String[] arguments) {
        TrialProcess.runCommand(new RehearseMain(), arguments);
    }

    @Override
    public Integer call() throws IOException {
        Stream.of(LOG.getHandlers()).forEach(LOG::removeHandler);
        Stopwatch watch = Stopwatch.createStarted();
        int runs = 0;
        int failures = 0;
        do {
            Plan plan = nextPlan();
            runs++;
            Optional<String> failure = run(plan, coverage);
            IO.println(String.format(Locale.ROOT, "%5d s: %s %s", watch.elapsed().toSeconds(),
                    failure.isEmpty() ? "passed" : "FAILED", plan));
            if (failure.isPresent()) {
                failures++;
                IO.println(failure.get());
                shorten(plan);
            }
        } while (watch.elapsed().toSeconds() < minutes * 60);
        IO.println(String.format(Locale.ROOT, "%n%s%n%n%d of %d runs have failed; the others have had %,d operations", coverage, failures,
                runs, coverage.operations()));
        return failures == 0 ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }

    private Plan nextPlan() {
        return Stream.generate(() -> Plan.draw(seed++, release).only(wanted)).limit(SKIPS_MAX).filter(plan -> !plan.scenes().isEmpty())
                .findFirst().orElseThrow(() -> new IllegalArgumentException("no seed draws any of " + wanted + " for these nodes"));
    }

    /// Runs a plan in a temporary directory, which stays if it fails.
    private Optional<String> run(Plan plan, Coverage counts) throws IOException {
        Path root = Files.createTempDirectory("leasehold-rehearsal");
        Handler log = new FileHandler(root.resolve("log").toString());
        log.setFormatter(new SimpleFormatter());
        LOG.addHandler(log);
        Optional<String> failure;
        try {
            failure = Rehearsal.run(plan, root, counts, isVerbose ? IO::println : _ -> { });
        } finally {
            LOG.removeHandler(log);
            log.close();
        }
        if (failure.isEmpty()) {
            Directories.delete(root);
        }
        return failure.map(text -> text + "\n  the log and the nodes' files are in " + root);
    }

    /// Threads race, so a shorter plan that passes once may still have the fault.
    private void shorten(Plan failed) throws IOException {
        Plan shortest = failed;
        Iterator<Plan> candidates = failed.shorter().iterator();
        for (int left = shortenings; left > 0 && candidates.hasNext(); left--) {
            Plan candidate = candidates.next();
            if (run(candidate, new Coverage()).isPresent()) {
                shortest = candidate;
                candidates = candidate.shorter().iterator();
            }
        }
        IO.println("  the shortest plan that has failed is " + shortest);
    }
}
