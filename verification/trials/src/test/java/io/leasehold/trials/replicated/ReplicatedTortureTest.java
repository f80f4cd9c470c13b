package io.leasehold.trials.replicated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.testkit.RunSeed;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Short runs of `bin/leasehold torture --replicas 3`. `-Dleasehold.seed=s` chooses the order of the strikes.
@EnabledOnOs({OS.LINUX, OS.MAC})
@Timeout(900)
@Tag("system")
final class ReplicatedTortureTest implements RunSeed.Reported {
    /// A run ends at the first failure, which is usually in the first round.
    private static final int MUTANT_ROUNDS_MAX = 12;
    /// What the checks say of lost writes, or a node or an arena of a log that has gone back. A hang or a fault of the trial does
    /// not count.
    private static final String LOSS = "refuses to start|the counter is|the queue (gave|has)|the lock has (given|two)|not linearizable"
            + "|which has lost its changes";

    private static Report run(int rounds, Mutant mutant, Set<Strike> strikes) throws Exception {
        return ReplicatedTorture.run(new ReplicatedTorture.Plan(3, rounds, 4, RunSeed.value(), mutant, strikes), System.err::println);
    }

    private static Report outlive(Set<Strike> strikes) throws Exception {
        Report report = run(strikes.size(), Mutant.NONE, strikes);
        assertThat(report.hasPassed()).as("%s", report).isTrue();
        assertThat(report.strikes).containsOnlyKeys(strikes);
        return report;
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aHistoryIsLinearizable_throughBadDisksAndPowerLoss() throws Exception {
        Report report = outlive(EnumSet.of(Strike.LEADER_SYNC_HUNG, Strike.POWER_LOST_AFTER_RESET));
        assertThat(report.segments).isNotEmpty();
    }

    /// On two cores a round takes over half a minute beside the other trials. The rounds notice a hang by themselves.
    @Test
    @Tag("long")
    @Timeout(2400)
    void aClusterOutlivesEachKindOfStrike() throws Exception {
        assertThat(outlive(Strike.named(List.of())).snapshots).isNotEmpty();
    }

    @ParameterizedTest
    @Tag("long")
    @EnabledOnOs(OS.LINUX)
    @CsvSource({"NO_COMPOSED_APPENDS, POWER_LOST_AFTER_RESET", "NO_LOG_SYNC, POWER_LOST", "NO_DIRECTORY_SYNC, POWER_LOST"})
    void aPowerLossExposesAMutant(Mutant mutant, Strike strike) throws Exception {
        Report report = run(MUTANT_ROUNDS_MAX, mutant, Set.of(strike));
        System.err.println(mutant + " " + String.valueOf(report.failure).lines().limit(2).toList());
        assertThat(report.failure).as("%s", report).containsPattern(LOSS);
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"NO_LOCK_TERM, the lock has two holders", "NO_NEW_TOKEN, the lock has given token"})
    void theFencedResourceExposesAMutant(Mutant mutant, String finding) throws Exception {
        assertThat(run(MUTANT_ROUNDS_MAX, mutant, Set.of(Strike.LEADER_PAUSED)).failure).contains(finding);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void strikesAreChosenByNameOrFamily() {
        assertThat(Strike.named(List.of())).containsExactly(Strike.values());
        assertThat(Strike.named(List.of("power", " Leader-killed", "DISK_FULL")))
                .contains(Strike.POWER_LOST, Strike.POWER_LOST_TWICE, Strike.LEADER_KILLED, Strike.DISK_FULL)
                .doesNotContain(Strike.FOLLOWER_KILLED, Strike.SYNC_SLOW);
        assertThatIllegalArgumentException().isThrownBy(() -> Strike.named(List.of("flood")))
                .withMessageContainingAll("flood", "disk-full");
    }
}
