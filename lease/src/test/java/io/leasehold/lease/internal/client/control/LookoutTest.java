package io.leasehold.lease.internal.client.control;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LookoutTest {
    private static final long PATIENCE = 100;

    private long now;
    private int yields;
    private long comesAt;
    private boolean mayYield = true;
    private final Lookout lookout = new Lookout(() -> now, PATIENCE, () -> {
        if (mayYield) {
            now++;
            yields++;
        }
        return mayYield;
    });

    private boolean await() {
        return lookout.await(() -> now >= comesAt);
    }

    @Test
    void whatIsThereTakesNoYield() {
        assertThat(await()).isTrue();
        assertThat(yields).isZero();
    }

    @Test
    void looksUntilItComes() {
        for (int i = 0; i < 100; i++) {
            comesAt = now + PATIENCE;
            assertThat(await()).isTrue();
            assertThat(now).isEqualTo(comesAt);
        }
    }

    @Test
    void looksNoLongerThanItsPatience() {
        comesAt = Long.MAX_VALUE;
        assertThat(await()).isFalse();
        assertThat(yields).isEqualTo((int) PATIENCE + 1);
    }

    @Test
    void endsWhereItIsNotToYield() {
        comesAt = Long.MAX_VALUE;
        mayYield = false;
        assertThat(await()).isFalse();
        assertThat(yields).isZero();
    }

    @Test
    void leavesOutMoreLooksTheMoreWereInVain() {
        comesAt = Long.MAX_VALUE;
        for (int leftOut : new int[] {1, 2, 4, 8, 16, 16}) {
            assertThat(looks()).isTrue();
            for (int i = 0; i < leftOut; i++) {
                assertThat(looks()).isFalse();
            }
        }
        comesAt = now + 1;
        assertThat(await()).isTrue();
        comesAt = now + 1;
        assertThat(await()).as("one that was worth it begins anew").isTrue();
        comesAt = Long.MAX_VALUE;
        assertThat(looks()).isTrue();
        assertThat(looks()).isFalse();
        assertThat(looks()).isTrue();
    }

    /// Whether an await, which is in vain, takes yields.
    private boolean looks() {
        int before = yields;
        assertThat(await()).isFalse();
        return yields > before;
    }
}
