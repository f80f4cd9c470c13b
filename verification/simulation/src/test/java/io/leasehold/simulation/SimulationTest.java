package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.simulation.SimulationJvm;
import io.leasehold.testsupport.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Whole clusters in virtual time, by the command that people use.
final class SimulationTest {
    private static final int SEEDS = Tier.of(3 * Scenario.values().length, 2_000);
    private static final int REPEATED_SEEDS = Tier.of(Scenario.values().length, 27);
    private static final long TIMEOUT_SECONDS = 1_200;

    @TempDir
    private Path directory;

    private String simulate(int exitCode, String... arguments) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        Process process = SimulationJvm.of(directory, SimulateMain.class, List.of(arguments)).redirectErrorStream(true)
                .redirectOutput(output.toFile()).start();
        boolean hasEnded = process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        process.destroyForcibly();
        String text = Files.readString(output);
        assertThat(hasEnded).as(text).isTrue();
        assertThat(process.exitValue()).as(text).isEqualTo(exitCode);
        return text;
    }

    @Test
    void allScenariosPass_fromManySeeds() throws Exception {
        assertThat(simulate(0, "--seeds", Integer.toString(SEEDS))).contains("%,d seeds passed".formatted(SEEDS));
    }

    @Test
    void aSeedGoesTheSameWayTwice() throws Exception {
        assertThat(simulate(0, "--twice", "--seeds", Integer.toString(REPEATED_SEEDS))).contains(REPEATED_SEEDS + " seeds passed");
    }

    @Test
    void aPlantedFaultIsFound_andReplayed() throws Exception {
        String found = simulate(1, "--plant", "leases overlap", "--scenario", "exclusive");

        assertThat(found).contains("holds an exclusive lease, wrote")
                .contains("again: bin/leasehold simulate --scenario exclusive --seed ");
    }
}
