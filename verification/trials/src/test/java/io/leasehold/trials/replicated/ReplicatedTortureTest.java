package io.leasehold.trials.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Tier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// A short run of `bin/leasehold torture --replicas 3`. `-Dleasehold.seed=s` chooses the order of the strikes.
@Tag("long")
@EnabledOnOs({OS.LINUX, OS.MAC})
final class ReplicatedTortureTest {
    @Test
    void aClusterOutlivesEachKindOfStrike() throws Exception {
        long seed = Long.getLong("leasehold.seed", Tier.QUICK_SEED);
        var plan = new ReplicatedTorture.Plan(3, Strike.values().length, 4, seed, Mutant.NONE);
        Report report = ReplicatedTorture.run(plan, System.err::println);
        assertThat(report.hasPassed()).as("%s", report).isTrue();
        assertThat(report.strikes).containsOnlyKeys(Strike.values());
    }
}
