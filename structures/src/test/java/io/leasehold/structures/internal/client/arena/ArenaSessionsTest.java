package io.leasehold.structures.internal.client.arena;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.retry.SystemSources;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ArenaSessionsTest {
    private static final long TIMEOUT_NANOS = 10_000_000_000L;

    private final AtomicLong nanos = new AtomicLong();
    private final ArenaSessions nodes = new ArenaSessions(null, TimeLimit.fixed(Duration.ofNanos(TIMEOUT_NANOS)),
            new SystemSources(nanos::get, new Random(0)));

    /// Runs a step whose first `failures` attempts each outlast the timeout, and returns the number of attempts.
    private int attempts(int failures) {
        AtomicInteger attempts = new AtomicInteger();
        return nodes.retry(() -> {
            if (attempts.incrementAndGet() <= failures) {
                nanos.addAndGet(2 * TIMEOUT_NANOS);
                throw LeaseExpiredException.of("injected", null);
            }
            return attempts.get();
        });
    }

    @Test
    void aPauseOfTheClientDoesNotUseUpTheTimeout() {
        assertThat(attempts(1)).isEqualTo(2);
    }

    @Test
    void afterATimeoutOnlyTheLastFlushRetries() {
        assertThatThrownBy(() -> attempts(2)).isInstanceOf(NodeUnavailableException.class);
        assertThatThrownBy(() -> attempts(1)).isInstanceOf(NodeUnavailableException.class);
        nodes.stopFailingFast();
        assertThat(attempts(1)).isEqualTo(2);
    }
}
