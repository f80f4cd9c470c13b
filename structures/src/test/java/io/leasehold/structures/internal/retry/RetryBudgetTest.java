package io.leasehold.structures.internal.retry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.structures.internal.memory.SimulatedMemory;
import io.leasehold.structures.internal.memory.StaleAccess;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// When each kind of retry pauses, and when it times out.
final class RetryBudgetTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final AtomicLong nanos = new AtomicLong();
    private final TimeLimit limit = new TimeLimit(TIMEOUT, "its.timeout");
    private final RetryBudget budget = limit.budget(new SystemSources(nanos::get, new Random(0)), "put");
    private final StaleAccess cause = new StaleAccess("the lease has ended", null);

    @Test
    void aRetryFailsOnlyAfterTheTimeout() {
        assertThat(budget.remaining()).isEqualTo(TIMEOUT);
        nanos.set(TIMEOUT.toNanos());
        budget.retry("read", cause);
        nanos.incrementAndGet();

        assertThat(budget.remaining()).isZero();
        assertThatThrownBy(() -> budget.retry("swap", cause)).isInstanceOf(LeaseConflictException.class).hasCause(cause)
                .hasMessageContainingAll("put gave up after 1000 ms", "raise its.timeout", "2 retries", "phase swap");
    }

    @Test
    void aFailureAtTheSameDeadlineIsReportedOnce() {
        RetryDeadline first = limit.start(new SystemSources(nanos::get, new Random(0)), "put");
        nanos.set(TIMEOUT.toNanos() + 1);
        LeaseConflictException inner = first.conflict("it is busy", null);

        assertThat(first.waiting(false).giveUp(inner)).isSameAs(inner);
        assertThat(first.startedAt(-5).giveUp(inner)).as("an operation around it").hasCause(inner);
    }

    @Test
    void fourRestartsAndFourLostRacesOutliveTheTimeout() {
        nanos.set(TIMEOUT.toNanos() + 1);
        for (int i = 0; i < 4; i++) {
            budget.restart(cause);
            budget.lostRace();
        }

        assertThatThrownBy(budget::lostRace).isInstanceOf(LeaseConflictException.class).hasMessageContaining("lost 5 races");
        assertThatThrownBy(() -> budget.restart(cause)).isInstanceOf(LeaseConflictException.class).hasCause(cause);
    }

    @Test
    void aRestartThatHasWaitedForALeaseDoesNotOutliveTheTimeout() {
        nanos.set(TIMEOUT.toNanos() + 1);
        StaleAccess waited = new StaleAccess("the lease has ended", LeaseConflictException.of("another lease holds the block", null));

        assertThatThrownBy(() -> budget.restart(waited)).isInstanceOf(LeaseConflictException.class).hasCause(waited);
    }

    @Test
    void theFifthRestartIsTheFirstToPause() {
        try (SimulatedMemory memory = SimulatedMemory.alone(64)) {
            RetryBudget budget = limit.budget(memory, "put");
            long startNanos = memory.clock().getAsLong();
            for (int i = 0; i < 4; i++) {
                budget.restart(cause);
            }
            assertThat(memory.clock().getAsLong()).isEqualTo(startNanos);

            budget.restart(cause);
            assertThat(memory.clock().getAsLong()).isGreaterThanOrEqualTo(startNanos + Backoff.NANOS_MIN);
        }
    }
}
