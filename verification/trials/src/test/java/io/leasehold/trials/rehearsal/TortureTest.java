package io.leasehold.trials.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.RunSeed;
import io.leasehold.testsupport.Tier;
import io.leasehold.trials.driver.Fault;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Processes that are killed and paused harm nobody else, and each injected fault is found.
@EnabledOnOs({OS.LINUX, OS.MAC})
@Timeout(1800)
@Tag("system")
final class TortureTest implements RunSeed.Reported {
    private static final int CLIENTS = Tier.of(Torture.CLIENTS_MIN, 8);
    /// Only a hang takes this long. `bin/leasehold torture` checks that a wait is shorter than a lease.
    private static final Duration HANG = Duration.ofMinutes(2);

    @TempDir
    private Path root;

    private static Torture torture(int rounds, Fault fault, Duration waitMax) {
        return new Torture(rounds, 15, CLIENTS, RunSeed.value(), fault, waitMax);
    }

    private String failureOf(Torture torture) throws IOException {
        return torture.run(root, System.err::println).orElse("");
    }

    @Test
    void nothingIsLost_nobodyHangs_andNothingLeaks() throws IOException {
        StringBuilder journal = new StringBuilder();
        assertThat(torture(4, Fault.NONE, HANG).runBout(4, true, new SplittableRandom(RunSeed.value()), root, journal::append).orElse(""))
                .isEmpty();
        assertThat(journal).contains("[kill] begins", "[pause] begins", "is killed", "is paused", "the node holds what it held at first");
    }

    @Test
    @Tag("long")
    void soItIsThroughManyRounds() throws IOException {
        int rounds = Integer.getInteger("leasehold.torture.rounds", 200);
        assertThat(failureOf(new Torture(rounds, Torture.ROUNDS_PER_BOUT, CLIENTS, RunSeed.value(), Fault.NONE, HANG))).isEmpty();
    }

    /// The run ends with the first bout that exposes the fault.
    @Test
    @Tag("long")
    void anAcknowledgementThatComesTooEarlyIsFound() throws IOException {
        assertThat(failureOf(torture(120, Fault.EARLY_ACKNOWLEDGEMENT, HANG)))
                .containsPattern("elements are lost|never dequeued|wrong order|found empty");
    }

    @Test
    @Tag("long")
    void aLeakIsFound() throws IOException {
        assertThat(failureOf(torture(2, Fault.LEAK, HANG))).contains("the node holds only its first");
    }

    /// A busy machine only lengthens the wait.
    @Test
    @Tag("long")
    void aWaitBeyondALeaseIsFound() throws IOException {
        assertThat(failureOf(torture(120, Fault.STALL, Torture.LEASE))).contains("longer than a lease lasts");
    }
}
