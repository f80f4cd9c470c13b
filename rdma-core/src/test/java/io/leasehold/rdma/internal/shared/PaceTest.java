package io.leasehold.rdma.internal.shared;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PaceTest {
    private final Pace pace = new Pace(10, 3, Long.MAX_VALUE - 5);

    private long next(long elapsed) {
        return pace.next(Long.MAX_VALUE - 5 + elapsed, 20);
    }

    @Test
    void someAreDoneAtOnceAndTheRestInTime() {
        assertThat(new long[] {next(0), next(0), next(0), next(0), next(0)}).containsExactly(0, 0, 0, 10, 20);
        assertThat(new long[] {next(0), next(0)}).as("not done").containsExactly(30, 30);
        assertThat(next(25)).isEqualTo(5);
    }

    @Test
    void whoWaitsLongMayDoNoMoreAtOnce() {
        next(0);
        assertThat(new long[] {next(1000), next(1000), next(1000), next(1000)}).containsExactly(0, 0, 0, 10);
    }
}
