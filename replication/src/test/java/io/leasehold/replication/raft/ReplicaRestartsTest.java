package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ReplicaRestartsTest {
    private Duration now = Duration.ZERO;
    private final ReplicaRestarts restarts = new ReplicaRestarts(new Timeouts(Duration.ofSeconds(8)), () -> now.toNanos());

    private boolean restartsAfter(long seconds, int group, boolean isDismissed) throws IOException {
        now = now.plusSeconds(seconds);
        return restarts.tryRestart(group, isDismissed);
    }

    @Test
    void thePausesDouble_untilTheNodeGivesUp() throws IOException {
        assertThat(restartsAfter(0, 1, false)).isTrue();
        for (int seconds = 2; seconds <= 32; seconds *= 2) {
            assertThat(restartsAfter(seconds - 1, 1, false)).isFalse();
            assertThat(restartsAfter(1, 1, false)).isTrue();
        }
        assertThatIOException().isThrownBy(() -> restartsAfter(0, 1, false));
        assertThat(restartsAfter(0, 2, false)).isTrue();
    }

    @Test
    void neitherRareFailuresNorTheWaitForAdmissionAddUp() throws IOException {
        for (int round = 0; round < 40; round++) {
            assertThat(round < 20 ? restartsAfter(601, 1, false) : restartsAfter(1, 1, true)).isTrue();
        }
    }
}
