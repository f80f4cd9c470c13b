package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Pins the defaults that other tests shorten.
final class TimeoutsTest {
    @ParameterizedTest
    @CsvSource({"100, 4500", "500, 4500", "2000, 18000"})
    void aLockOutlastsSeveralElections_andAnExportPausesForTenSeconds(int electionMillis, int lockMillis) {
        Timeouts timeouts = new Timeouts(Duration.ofMillis(electionMillis));
        assertThat(timeouts.lockMillis()).isEqualTo(lockMillis);
        assertThat(timeouts.lockGrace(0)).isGreaterThan(timeouts.lockTerm());
        assertThat(timeouts.exportPause()).hasSeconds(10);
    }
}
