package io.leasehold.trials;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Processes that are killed and stopped harm nobody else, and what is wrong on purpose is noticed.
///
/// `-Dleasehold.torture.rounds=n` strikes more often or less; `-Dleasehold.seed=s` chooses who and when.
@EnabledOnOs({OS.LINUX, OS.MAC})
final class TortureTest {
    private static final int ROUNDS = Integer.getInteger("leasehold.torture.rounds", 200);
    /// On a machine that is busy with other things there are fewer rounds.
    private static final Duration AT_MOST = Duration.ofSeconds(90);
    private static final int CLIENTS = 8;
    private static final long SEED = Long.getLong("leasehold.seed", System.nanoTime());

    private static List<String> complaints(int rounds, Fault fault) throws Exception {
        long begin = System.nanoTime();
        try (Torture torture = new Torture(new Torture.Plan(rounds, CLIENTS, AT_MOST, SEED, fault), System.err::println)) {
            Findings findings = torture.run();
            System.err.println(findings.report((System.nanoTime() - begin) / 1e9));
            return findings.complaints();
        }
    }

    @Test
    void nothingIsLost_nobodyWaits_andNothingLeaks() throws Exception {
        assertEquals(List.of(), complaints(ROUNDS, Fault.NONE), () -> "seed " + SEED);
    }

    /// The others of [Fault] are noticed as well; `bin/leasehold torture --fault` shows it.
    @Test
    void anAcknowledgementThatComesTooEarlyIsNoticed() throws Exception {
        assertNotEquals(List.of(), complaints(15, Fault.EARLY_ACKNOWLEDGEMENT), () -> "seed " + SEED);
    }
}
