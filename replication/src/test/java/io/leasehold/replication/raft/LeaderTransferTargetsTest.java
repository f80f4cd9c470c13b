package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class LeaderTransferTargetsTest {
    private final Timeouts timeouts = new Timeouts(Duration.ofMillis(500));
    private long nanos;
    private final LeaderTransferTargets successors = new LeaderTransferTargets(0, null, timeouts, () -> nanos);

    @Test
    void thePauseAfterAFailedHandOverDoubles_upToABound_andASuccessEndsIt() {
        for (int failures = 1; failures <= 8; failures++) {
            successors.noteHandOver(1, false);
            nanos += (timeouts.handOver().toNanos() << Math.min(failures, 6)) - 1;
            assertThat(successors.isBackingOff(1)).isTrue();
            assertThat(successors.isBackingOff(2)).isFalse();
            nanos++;
            assertThat(successors.isBackingOff(1)).isFalse();
        }
        successors.noteHandOver(1, false);
        successors.noteHandOver(1, true);
        assertThat(successors.isBackingOff(1)).isFalse();
    }
}
