package io.leasehold.lease.internal.client.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class WaitPolicyTest {
    private static final long STEP_NANOS = 1_000;
    private static final int CORES = 2;
    private static final long NEVER = 1L << 40;

    private long nowNanos;
    private int polls;
    private int yields;
    private boolean mayYield = true;
    private final WaitPolicy policy = new WaitPolicy(() -> nowNanos, () -> {
        yields += mayYield ? 1 : 0;
        return mayYield;
    }, CORES);

    /// Waits for a response that takes `nanos`; each poll takes one step.
    private boolean await(long nanos, int waiters) {
        polls = 0;
        yields = 0;
        return policy.await(nowNanos + nanos, dueNanos -> {
            polls++;
            nowNanos += STEP_NANOS;
            return nowNanos >= dueNanos;
        }, waiters);
    }

    @Test
    void aQuickResponseTakesNoYield() {
        assertThat(await(WaitPolicy.SPIN_NANOS_MAX, 1)).isTrue();
        assertThat(yields).isZero();
    }

    @Test
    void aSlowerOneIsAwaitedByYielding_andSpinningStops() {
        for (int i = 0; i < 2 * WaitPolicy.SPIN_TRIALS + 1; i++) {
            assertThat(await(WaitPolicy.YIELD_NANOS, 1)).isTrue();
        }
        assertThat(yields).isEqualTo(polls - 1);
    }

    @Test
    void spinningResumesWhenResponsesAreQuickAgain() {
        for (int i = 0; i < 2 * WaitPolicy.SPIN_TRIALS; i++) {
            await(WaitPolicy.YIELD_NANOS, 1);
        }
        for (int i = 0; i <= WaitPolicy.SPIN_TRIALS; i++) {
            await(5 * STEP_NANOS, 1);
        }
        assertThat(yields).isZero();
    }

    @Test
    void aCallerParksInTime() {
        assertThat(await(NEVER, 1)).isFalse();
        assertThat(nowNanos).isEqualTo(STEP_NANOS + WaitPolicy.SPIN_NANOS_MAX + WaitPolicy.YIELD_NANOS);
    }

    @Test
    void aCallerParksInsteadOfYieldingOnBusyCores() {
        mayYield = false;
        assertThat(await(NEVER, 1)).isFalse();
        assertThat(nowNanos).isEqualTo(STEP_NANOS + WaitPolicy.SPIN_NANOS_MAX);
    }

    @Test
    void onBusyCoresACallerSpinsWhileThatPays() {
        mayYield = false;
        for (int i = 1; i < WaitPolicy.BUSY_TRIALS; i++) {
            assertThat(await(WaitPolicy.BUSY_SPIN_NANOS, CORES + 1)).isFalse();
        }
        assertThat(await(WaitPolicy.BUSY_SPIN_NANOS, CORES + 1)).as("the trial").isTrue();
        for (int i = 0; i < 4; i++) {
            assertThat(await(NEVER, CORES + 1)).isFalse();
            assertThat(polls).isEqualTo(WaitPolicy.BUSY_SPIN_NANOS / STEP_NANOS);
        }
        await(NEVER, CORES + 1);
        assertThat(polls).isZero();
    }

    @Test
    void onBusyCoresACallerDoesNotPollASocket() {
        mayYield = false;
        assertThat(policy.awaitSocket(0, _ -> (nowNanos += STEP_NANOS) < 0, 1)).as("it finds the cores busy").isFalse();
        assertThat(policy.awaitSocket(0, _ -> true, 1)).isFalse();
        mayYield = true;
        assertThat(policy.awaitSocket(0, _ -> true, 1)).isTrue();
    }

    @Test
    void moreWaitsSkipTheYieldsTheMoreWereInVain() {
        for (int skips : new int[] {1, 2, 4, 8, 16, 16}) {
            assertThat(yieldsInVain()).isTrue();
            for (int i = 0; i < skips; i++) {
                assertThat(yieldsInVain()).isFalse();
            }
        }
        assertThat(await(WaitPolicy.YIELD_NANOS, 1)).isTrue();
        assertThat(List.of(yieldsInVain(), yieldsInVain(), yieldsInVain())).containsExactly(true, false, true);
    }

    private boolean yieldsInVain() {
        assertThat(await(NEVER, 1)).isFalse();
        return yields > 0;
    }

    @Test
    void callersThatOutnumberTheCoresDoNotSpin() {
        assertThat(await(NEVER, CORES + 1)).isFalse();
        assertThat(polls).isEqualTo(yields).isLessThan(5);
    }
}
