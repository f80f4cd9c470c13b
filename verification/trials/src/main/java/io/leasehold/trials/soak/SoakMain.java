package io.leasehold.trials.soak;

import io.leasehold.trials.driver.Fault;
import io.leasehold.trials.driver.RunDirectory;
import io.leasehold.trials.driver.TrialProcess;
import io.leasehold.trials.rehearsal.Soak;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// The program `bin/leasehold soak`.
@Command(name = "bin/leasehold soak", mixinStandardHelpOptions = true,
        description = "Runs a small memory node and four clients with default options, over TCP and shared memory. Every 4 s it kills or "
                + "pauses a client, pauses the node, or cuts or holds the connections. It checks every acknowledged result. At the end it "
                + "removes all data, and the node's used memory must return to within 2 %% of the node's size of where it began.",
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {"0:all checks passed", "1:a check failed", "2:the command line is wrong"})
final class SoakMain implements Callable<Integer> {
    private static final Duration INTERVAL = Duration.ofSeconds(4);
    /// Beyond the default timeout of a map's operations.
    private static final Duration LONGEST_OUTAGE = Duration.ofSeconds(12);
    private static final int MINUTES_MAX = 525_600;
    private static final int NODE_MEBIBYTES_MIN = 16;

    @Option(names = "--minutes", paramLabel = "N", description = "how long the disturbances go on (default: ${DEFAULT-VALUE})",
            defaultValue = "30")
    private double minutes;

    @Option(names = "--node-mib", paramLabel = "N", description = "the node's memory in MiB (default: ${DEFAULT-VALUE})",
            defaultValue = "64")
    private int nodeMebibytes;

    @Option(names = "--seed", paramLabel = "N", description = "chooses the disturbances and operations (default: another each time)")
    private long seed = System.nanoTime();

    @Option(names = "--lose-writes", description = "injects a fault that the soak must find: clients skip writes that they acknowledge")
    private boolean losesWrites;

    @Option(names = "--out", paramLabel = "DIRECTORY", description = "for soak.csv and soak.svg (default: ${DEFAULT-VALUE})",
            defaultValue = "target/soak")
    private Path directory = Path.of("target", "soak");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private SoakMain() {
    }

    public static void main(String[] arguments) {
        TrialProcess.runCommand(new SoakMain(), arguments);
    }

    @Override
    public Integer call() throws IOException {
        if (!(minutes > 0 && minutes <= MINUTES_MAX)) {
            throw new CommandLine.ParameterException(spec.commandLine(), "--minutes must be above 0 and at most " + MINUTES_MAX);
        }
        if (nodeMebibytes < NODE_MEBIBYTES_MIN) {
            throw new CommandLine.ParameterException(spec.commandLine(), "--node-mib must be at least " + NODE_MEBIBYTES_MIN);
        }
        int disturbances = (int) Math.ceil(minutes * 60 / INTERVAL.toSeconds());
        IO.println("soak with seed " + seed + ": " + disturbances + " disturbances, a node of " + nodeMebibytes + " MiB, provider soft");
        IO.println("it writes " + directory.resolve("soak.csv") + " and " + directory.resolve("soak.svg"));
        Soak soak = new Soak(disturbances, INTERVAL, LONGEST_OUTAGE, nodeMebibytes, seed, losesWrites ? Fault.LOST_WRITE : Fault.NONE);
        return RunDirectory.report(root -> soak.run(root, directory, IO::println));
    }
}
