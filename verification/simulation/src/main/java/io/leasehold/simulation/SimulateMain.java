package io.leasehold.simulation;

import io.leasehold.testkit.simulation.Rewriter;
import io.leasehold.testkit.simulation.SimulationJvm;
import io.leasehold.testkit.simulation.TracedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/// `bin/leasehold simulate`: plays scenarios from many seeds, and shows the first failure with what led to it.
@Command(name = "bin/leasehold simulate", abbreviateSynopsis = true, usageHelpWidth = 120,
        description = "Runs one scenario per seed in virtual time, and checks the responses that clients got.")
public final class SimulateMain {
    private static final long SEEDS = 1_000;
    private static final int CLIENTS = 4;
    /// The exit code of `-XX:+ExitOnOutOfMemoryError`.
    private static final int OUT_OF_MEMORY = 3;
    private static final long PROGRESS_NANOS = 1_000_000_000;
    private static final List<String> SCENARIO_OPTIONS = List.of("--scenario", "--seeds", "--from", "--plant", "--faults", "--twice");

    @Option(names = "--scenario", paramLabel = "NAME", description = "runs only this scenario (default: all in turn)")
    private @Nullable Scenario only;

    @Option(names = "--from", paramLabel = "SEED", description = "the first seed (default: 0)")
    private long first;

    @Option(names = "--seeds", paramLabel = "N", description = "how many seeds to run (default: 1000)")
    private long seeds = SEEDS;

    @Option(names = "--nodes", paramLabel = "N", description = "counts the costs of a cluster of 4 to 1023 nodes instead; --seed applies")
    private int nodes;

    @Option(names = "--clients", paramLabel = "N", description = "clients for --nodes (default: 4); nodes times clients is at most 4096")
    private int clients = CLIENTS;

    @Option(names = "--faults", description = "injects each known fault in turn, and prints how many seeds it takes to detect it")
    private boolean faults;

    @Option(names = "--twice", description = "runs each seed twice, and fails if the runs differ")
    private boolean twice;

    @Option(names = "--plant", paramLabel = "FAULT", description = "injects this fault into the library; --faults prints the names")
    private @Nullable Fault planted;

    @Option(names = {"-h", "--help"}, usageHelp = true, description = "shows this text")
    private boolean wantsHelp;

    private SimulateMain() {
    }

    /// Exits with 0 if all went well, 1 if a seed failed (or a planted fault was not found), 2 if the arguments mean nothing, and
    /// 3 if the heap was full.
    public static void main(String[] arguments) throws IOException, InterruptedException {
        SimulateMain simulate = new SimulateMain();
        try {
            if (!simulate.understands(arguments)) {
                return;
            }
        } catch (IllegalArgumentException | ParameterException e) {
            // A converter's own message names the choices.
            Throwable reason = e.getCause() instanceof IllegalArgumentException cause ? cause : e;
            System.err.println("leasehold simulate: " + reason.getMessage() + "; see --help");
            System.exit(2);
        }
        System.exit(Rewriter.isPresent() ? simulate.run() : simulate.inSimulationJvm(arguments));
    }

    private int inSimulationJvm(String[] arguments) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("leasehold-simulation");
        try {
            List<String> options = nodes > 0 ? ScaleRun.jvmOptions(nodes * clients) : List.of();
            int exitCode = SimulationJvm.of(directory, SimulateMain.class, List.of(arguments), options).start().waitFor();
            if (exitCode == OUT_OF_MEMORY) {
                System.err.println("leasehold simulate: the simulator has run out of heap, so no seed has failed; go on with --from");
            }
            return exitCode;
        } finally {
            Files.deleteIfExists(directory.resolve(SimulationJvm.AGENT));
            Files.delete(directory);
        }
    }

    @Option(names = "--seed", paramLabel = "SEED", description = "runs only this seed")
    private void seed(long seed) {
        first = seed;
        seeds = 1;
    }

    /// Returns false if it has printed the help.
    private boolean understands(String[] arguments) {
        CommandLine parser = new CommandLine(this).setExpandAtFiles(false).setOverwrittenOptionsAllowed(true)
                .registerConverter(Scenario.class, Scenario::of).registerConverter(Fault.class, Fault::of);
        ParseResult given = parser.parseArgs(arguments);
        if (wantsHelp) {
            parser.usage(System.out);
            System.out.println("\nScenarios:");
            for (Scenario scenario : Scenario.values()) {
                System.out.printf("  %-12s %s%n", scenario.text(), scenario.about);
            }
            return false;
        }
        if (given.hasMatchedOption("--nodes")) {
            if (SCENARIO_OPTIONS.stream().anyMatch(given::hasMatchedOption)) {
                throw new IllegalArgumentException("--nodes runs no scenario, so combine it only with --clients and --seed");
            }
            within("--nodes", nodes, ScaleRun.NODES_MIN, ScaleRun.NODES_MAX);
            within("--clients", clients, 1, ScaleRun.CLIENTS_MAX);
            within("--nodes times --clients", (long) nodes * clients, 0, ScaleRun.SESSIONS_MAX);
        } else if (given.hasMatchedOption("--clients")) {
            throw new IllegalArgumentException("--clients needs --nodes");
        }
        return true;
    }

    private static void within(String option, long number, int least, int most) {
        if (number < least || number > most) {
            throw new IllegalArgumentException(option + " must be from " + least + " to " + most + ", not " + number);
        }
    }

    private int run() {
        TracedLog.install();
        if (nodes > 0) {
            ScaleRun.run(nodes, clients, first, System.out);
            return 0;
        }
        if (faults) {
            return findFaults();
        }
        if (planted != null) {
            Rewriter.plant(planted.planted);
        }
        return playAll();
    }

    private int playAll() {
        List<Scenario> scenarios = only == null ? List.of(Scenario.values()) : List.of(only);
        long start = System.nanoTime();
        long shown = start;
        long operations = 0;
        for (long seed = first; seed < first + seeds; seed++) {
            Play play = Play.of(scenarios.get((int) (seed % scenarios.size())), seed);
            operations += play.operations();
            if (play.failure() != null) {
                System.out.println("\n" + play.shortest().report());
                return 1;
            }
            if (twice && Play.of(play.scenario(), seed).simulation().fingerprint() != play.simulation().fingerprint()) {
                System.out.println("\nseed " + seed + " of " + play.scenario().text() + " is not deterministic: its two runs differ");
                return 1;
            }
            long now = System.nanoTime();
            if (now - shown > PROGRESS_NANOS) {
                shown = now;
                System.err.printf("\r%,d of %,d seeds, %,d operations, %d s ", seed - first + 1, seeds, operations,
                        (now - start) / 1_000_000_000);
            }
        }
        System.out.printf("%n%,d seeds passed: %,d operations in %.1f s%n", seeds, operations, (System.nanoTime() - start) / 1e9);
        return 0;
    }

    private int findFaults() {
        int missed = 0;
        for (Fault fault : planted == null ? List.of(Fault.values()) : List.of(planted)) {
            long tries = 0;
            Play caught = null;
            Rewriter.plant(fault.planted);
            while (caught == null && tries < seeds) {
                Play play = Play.of(fault.scenario, first + tries++);
                caught = play.failure() == null ? null : play;
            }
            Rewriter.plant(null);
            String found = caught == null ? "NOT FOUND" : caught.message().lines().findFirst().orElse("");
            System.out.printf("%-36s %-10s %5d seeds  %s%n", fault.text(), fault.scenario.text(), tries, found);
            missed += caught == null ? 1 : 0;
        }
        System.out.printf("%d injected faults were not found%n", missed);
        return missed == 0 ? 0 : 1;
    }
}
