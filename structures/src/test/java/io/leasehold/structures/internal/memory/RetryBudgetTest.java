package io.leasehold.structures.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.LeaseConflictException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// When each kind of retry pauses, and when it times out.
final class RetryBudgetTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final AtomicLong nanos = new AtomicLong();
    private final RetryBudget budget = new RetryBudget(nanos::get, "put", TIMEOUT);
    private final StaleAccess cause = new StaleAccess("the lease has ended", null);

    @Test
    void aRetryFailsOnlyAfterTheTimeout() {
        assertThat(budget.remaining()).isEqualTo(TIMEOUT);
        nanos.set(TIMEOUT.toNanos());
        budget.retry("read", cause);
        nanos.incrementAndGet();

        assertThat(budget.remaining()).isZero();
        assertThatThrownBy(() -> budget.retry("swap", cause)).isInstanceOf(LeaseConflictException.class).hasCause(cause)
                .hasMessageContainingAll("put did not end within PT1S", "2 retries", "phase swap");
    }

    @Test
    void fourRestartsAndFourLostRacesOutliveTheTimeout() {
        try (SimulatedMemory memory = SimulatedMemory.alone(64)) {
            nanos.set(TIMEOUT.toNanos() + 1);
            for (int i = 0; i < 4; i++) {
                budget.restart(memory, cause);
                budget.lostRace();
            }

            assertThatThrownBy(budget::lostRace).isInstanceOf(LeaseConflictException.class).hasMessageContaining("lost 5 races");
            assertThatThrownBy(() -> budget.restart(memory, cause)).isInstanceOf(LeaseConflictException.class).hasCause(cause);
        }
    }

    @Test
    void theFifthRestartIsTheFirstToPause() {
        try (SimulatedMemory memory = SimulatedMemory.alone(64)) {
            long startNanos = memory.clock().getAsLong();
            for (int i = 0; i < 4; i++) {
                budget.restart(memory, cause);
            }
            assertThat(memory.clock().getAsLong()).isEqualTo(startNanos);

            budget.restart(memory, cause);
            assertThat(memory.clock().getAsLong()).isGreaterThanOrEqualTo(startNanos + Backoff.NANOS_MIN);
        }
    }
}
