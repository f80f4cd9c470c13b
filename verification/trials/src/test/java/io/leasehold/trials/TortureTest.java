package io.leasehold.trials;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Processes that are killed and stopped harm nobody else, and what is wrong on purpose is noticed.
///
/// `-Dleasehold.torture.rounds=n` strikes more often or less; `-Dleasehold.seed=s` chooses who and when.
@EnabledOnOs({OS.LINUX, OS.MAC})
final class TortureTest {
    private static final int ROUNDS = Integer.getInteger("leasehold.torture.rounds", Tier.of(4, 200));
    /// Both tiers run at least two bouts, because the first pauses the node and the second kills it.
    private static final int ROUNDS_PER_BOUT = Tier.of(2, Torture.ROUNDS_A_BOUT);
    private static final int CLIENTS = Tier.of(Torture.CLIENTS_MIN, 8);
    private static final long SEED = Tier.of(Tier.QUICK_SEED, Long.getLong("leasehold.seed", System.nanoTime()));
    /// Only a hang takes this long. `bin/leasehold torture` checks that a stall is shorter than a lease.
    private static final Duration HANG = Duration.ofMinutes(2);

    private static Findings run(Torture.Plan plan) throws Exception {
        long begin = System.nanoTime();
        try (Torture torture = new Torture(plan, System.err::println)) {
            Findings findings = torture.run();
            System.err.println(findings.report((System.nanoTime() - begin) / 1e9));
            return findings;
        }
    }

    @Test
    void nothingIsLost_nobodyHangs_andNothingLeaks() throws Exception {
        Findings findings = run(new Torture.Plan(ROUNDS, ROUNDS_PER_BOUT, CLIENTS, SEED, Fault.NONE, HANG, HANG));
        assertEquals(List.of(), findings.complaints(), () -> "seed " + SEED);
    }

    /// The others of [Fault] are noticed as well; `bin/leasehold torture --fault` shows it.
    @Test
    @Tag("long")
    void anAcknowledgementThatComesTooEarlyIsNoticed() throws Exception {
        // The run ends with the first bout that exposes the fault. A job that the fault lost costs the whole redelivery timeout.
        Duration redeliveryTimeout = Tier.of(Tools.VISIBILITY.multipliedBy(2), Duration.ofSeconds(20));
        Findings findings = run(new Torture.Plan(60, Tier.of(3, 15), CLIENTS, SEED, Fault.EARLY_ACKNOWLEDGEMENT, HANG, redeliveryTimeout));
        assertNotEquals(0, findings.lost, () -> "seed " + SEED);
        assertNotEquals(List.of(), findings.complaints(), () -> "seed " + SEED);
    }
}
