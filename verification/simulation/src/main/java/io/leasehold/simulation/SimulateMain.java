package io.leasehold.simulation;

import io.leasehold.testkit.simulation.Rewriter;
import io.leasehold.testkit.simulation.SimulationJvm;
import io.leasehold.testkit.simulation.TracedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// `bin/leasehold simulate`: plays scenarios from many seeds, and shows the first failure with what led to it.
public final class SimulateMain {
    private static final long SEEDS = 1_000;
    private static final int CLIENTS = 4;
    private static final long PROGRESS_NANOS = 1_000_000_000;
    private static final List<String> SCENARIO_OPTIONS = List.of("--scenario", "--seeds", "--from", "--plant", "--faults", "--twice");

    private final List<Scenario> scenarios = new ArrayList<>(List.of(Scenario.values()));
    private long first;
    private long seeds = SEEDS;
    private int nodes;
    private int clients = CLIENTS;
    private boolean faults;
    private boolean twice;
    private @Nullable Fault planted;

    private SimulateMain() {
    }

    /// Exits with 0 if all went well, 1 if a seed failed (or a planted fault was not found), 2 if the arguments mean nothing.
    public static void main(String[] arguments) throws IOException, InterruptedException {
        SimulateMain simulate = new SimulateMain();
        try {
            if (!simulate.understands(arguments)) {
                usage();
                return;
            }
        } catch (IllegalArgumentException e) {
            System.err.println("leasehold simulate: " + e.getMessage() + "; see --help");
            System.exit(2);
        }
        System.exit(Rewriter.isPresent() ? simulate.run() : simulate.inSimulationJvm(arguments));
    }

    private int inSimulationJvm(String[] arguments) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("leasehold-simulation");
        try {
            List<String> options = nodes > 0 ? ScaleRun.jvmOptions(nodes * clients) : List.of();
            return SimulationJvm.of(directory, SimulateMain.class, List.of(arguments), options).start().waitFor();
        } finally {
            Files.deleteIfExists(directory.resolve(SimulationJvm.AGENT));
            Files.delete(directory);
        }
    }

    private boolean understands(String[] arguments) {
        for (int i = 0; i < arguments.length; i++) {
            String option = arguments[i];
            switch (option) {
                case "--help" -> {
                    return false;
                }
                case "--faults" -> faults = true;
                case "--twice" -> twice = true;
                case "--scenario", "--seed", "--seeds", "--from", "--plant", "--nodes", "--clients" -> {
                    if (++i == arguments.length) {
                        throw new IllegalArgumentException(option + " needs a value");
                    }
                    set(option, arguments[i]);
                }
                default -> throw new IllegalArgumentException("unknown option " + option);
            }
        }
        List<String> given = List.of(arguments);
        if (nodes == 0 ? given.contains("--clients") : given.stream().anyMatch(SCENARIO_OPTIONS::contains)) {
            throw new IllegalArgumentException("--clients needs --nodes, which takes no other option than that and --seed");
        }
        within("--nodes times --clients", (long) nodes * clients, 0, ScaleRun.SESSIONS_MAX);
        return true;
    }

    private void set(String option, String value) {
        if (option.equals("--scenario")) {
            scenarios.clear();
            scenarios.add(Scenario.of(value));
            return;
        }
        if (option.equals("--plant")) {
            planted = Fault.of(value);
            return;
        }
        long number;
        try {
            number = Long.parseLong(value);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(option + " needs a number, not '" + value + "'", e);
        }
        switch (option) {
            case "--seeds" -> seeds = number;
            case "--nodes" -> nodes = within(option, number, ScaleRun.NODES_MIN, ScaleRun.NODES_MAX);
            case "--clients" -> clients = within(option, number, 1, ScaleRun.CLIENTS_MAX);
            default -> {
                first = number;
                seeds = option.equals("--seed") ? 1 : seeds;
            }
        }
    }

    private static int within(String option, long number, int least, int most) {
        if (number < least || number > most) {
            throw new IllegalArgumentException(option + " " + number + " is outside " + least + " to " + most);
        }
        return (int) number;
    }

    private static void usage() {
        System.out.println("""
                Usage: bin/leasehold simulate [OPTION...]

                Plays scenarios in virtual time, one for each seed, and checks what clients were answered.

                  --seeds N         how many seeds (1000)
                  --from S          the first of them (0)
                  --seed S          only this one
                  --scenario NAME   only this scenario; without it they take turns
                  --twice           each seed twice, and fails if it does not go the same way
                  --plant FAULT     with something wrong in the library, as --faults calls it
                  --faults          plants faults into the library, one after the other, and tells after how many seeds each is found
                  --nodes N         plays no scenario, but counts what a cluster of 4 to 1023 nodes costs; --seed applies
                  --clients N       how many clients that cluster has (4); nodes times clients is at most 4096

                Scenarios:""");
        for (Scenario scenario : Scenario.values()) {
            System.out.printf("  %-12s %s%n", scenario.text(), scenario.about);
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
                System.out.println("\nseed " + seed + " of " + play.scenario().text() + " went another way the second time");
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
        System.out.printf("%d planted faults were not found%n", missed);
        return missed == 0 ? 0 : 1;
    }
}
