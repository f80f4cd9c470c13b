package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.replication.raft.NodeHealth;
import io.leasehold.replication.raft.ReplicaProgress;
import io.leasehold.replication.raft.Timeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/// The judgement, on a clock that the test moves. A stall is 3 s.
final class HealthTest {
    private static final long ROUND_NANOS = 100_000_000;

    private long nanos;
    private final Health health = new Health(0, new Timeouts(Duration.ofMillis(500)), () -> nanos);

    private static ReplicaProgress vitals(long flushing, long flushed, long committed, long applied) {
        return new ReplicaProgress(1, flushing, flushed, committed, applied, true, List.of(), 0, true, true);
    }

    private void pass(int rounds, LongFunction<ReplicaProgress> byRound) throws IOException {
        for (int round = 0; round < rounds; round++) {
            nanos += ROUND_NANOS;
            health.judge(List.of(byRound.apply(round)), Optional.empty(), false);
        }
    }

    @Test
    void aBusyReplicaThatMakesProgressIsWell_alsoAcrossAPauseOfTheProcess() throws IOException {
        pass(100, round -> vitals(round + 9, round, 500, round));
        nanos += Duration.ofHours(1).toNanos();
        pass(2, _ -> vitals(108, 99, 500, 99));
        assertThat(health.condition()).isEqualTo(NodeHealth.WELL);
        assertThat(health.report().isSettled()).isTrue();
        assertThat(health.report().unappliedEntries()).isEqualTo(401);
    }

    @Test
    void aSyncOfTheLogThatHangsIsTold_andTheNodeSettlesOnlyAWhileAfterIt() throws IOException {
        pass(35, _ -> vitals(8, 7, 7, 7));
        assertThat(health.condition().isDiskHung()).isTrue();
        assertThat(health.report().syncNanos()).isGreaterThan(Duration.ofSeconds(3).toNanos());
        pass(50, _ -> vitals(8, 8, 8, 8));
        assertThat(health.report().troubles()).isEmpty();
        assertThat(health.report().isSettled()).isFalse();
        pass(50, _ -> vitals(8, 8, 8, 8));
        assertThat(health.report().isSettled()).isTrue();
    }

    @Test
    void anApplierThatStandsStillStallsOnlyItsGroup() throws IOException {
        pass(35, _ -> vitals(8, 8, 8, 3));
        assertThat(health.condition().stalledGroups()).containsExactly(1);
        assertThat(health.condition().isDiskHung()).isFalse();
    }

    @Test
    void aDiskThatIsTooSlowForElectionsIsTold_butNotOneSlowSync() throws IOException {
        for (int sync = 0; sync < 3; sync++) {
            assertThat(health.report().troubles()).isEmpty();
            health.probeDisk(() -> nanos += 6 * ROUND_NANOS);
            pass(1, _ -> vitals(0, 0, 0, 0));
        }
        assertThat(health.report().troubles()).singleElement().asString().contains("600 ms", "--election-timeout 3s");
    }

    @Test
    void aProbeThatHangsBeforeItsSyncIsTold() {
        health.watchDisk(() -> assertThatCode(() -> pass(35, _ -> vitals(0, 0, 0, 0))).doesNotThrowAnyException());
        assertThat(health.condition().isDiskHung()).isTrue();
    }

    @Test
    void aTermThatIsNeverStoredEndsTheNode() {
        assertThatThrownBy(() -> pass(100, _ -> new ReplicaProgress(1, 0, 0, 0, 0, false, List.of(), 0, true, true)))
                .hasMessageContaining("raft-meta");
    }
}
