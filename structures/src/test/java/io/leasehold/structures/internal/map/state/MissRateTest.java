package io.leasehold.structures.internal.map.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class MissRateTest {
    private final MissRate misses = new MissRate();

    /// Notes 1,000 lookups of which one in `period` misses, and counts those after which the rate is high.
    private int highAfter(int period) {
        int high = 0;
        for (int i = 1; i <= 1_000; i++) {
            misses.note(i % period != 0);
            high += misses.isHigh() ? 1 : 0;
        }
        return high;
    }

    @Test
    void rareMissesDoNotCount() {
        assertThat(highAfter(50)).isZero();
    }

    @Test
    void frequentMissesCountSoon_andAreForgottenAfterHits() {
        assertThat(highAfter(4)).isGreaterThan(980);
        assertThat(highAfter(Integer.MAX_VALUE)).isLessThan(50);
        assertThat(misses.isHigh()).isFalse();
    }
}
