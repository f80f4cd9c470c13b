package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LeaderLeaseTest {
    /// chrony's default `maxslewrate`, and the kernel's own correction of the frequency.
    private static final double SLEW = 83_333.333e-6 + 500e-6;

    @ParameterizedTest
    @CsvSource({"100, 140", "500, 700", "30000, 42000"})
    void aNewLeaderWithAFastClockOutwaitsAReaderWithASlowOne(long electionMillis, int authorityMillis) {
        assertThat(new Timeouts(Duration.ofMillis(electionMillis)).authorityMillis()).isEqualTo(authorityMillis);
        assertThat(LeaderLease.waitNanos(authorityMillis) / (1 + SLEW)).isGreaterThan(authorityMillis * 1e6 / (1 - SLEW));
    }
}
