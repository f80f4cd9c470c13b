package io.leasehold.trials.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.testkit.RunSeed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The client of `test-cluster/turnover.sh` can fail.
@Tag("long")
@Timeout(600)
final class TurnoverTest implements RunSeed.Reported {
    @Test
    void aLostEntryIsFound() {
        try (TestCluster cluster = TestCluster.inMemory(3).startAll()) {
            Turnover trial = new Turnover(cluster.connect(), false, RunSeed.value());
            trial.awaitProgress();
            assertThat(cluster.connect().map(HistoryShape.IDLE_BULK.structureName(), Codec.UTF_8, Codec.raw("padded")).open().delete("7"))
                    .isTrue();
            assertThatThrownBy(() -> trial.verify(cluster.list())).hasMessageContaining("not linearizable");
        }
    }

    @Test
    void aNodeWithoutItsShareIsFound() {
        try (TestCluster cluster = TestCluster.inMemory(3).startAll()) {
            Turnover trial = new Turnover(cluster.connect(), false, RunSeed.value());
            cluster.reserve();
            cluster.start(3);
            assertThatThrownBy(() -> trial.verify(cluster.list())).hasMessageContaining("more than a quarter from the mean");
        }
    }
}
