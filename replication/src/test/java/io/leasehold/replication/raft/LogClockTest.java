package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class LogClockTest {
    private static final long SECOND = 1_000_000;
    private static final long DAY = 86_400 * SECOND;

    private long wallMicros = 10 * DAY;
    private long nanos;
    private final LogClock clock = new LogClock(() -> OptionalLong.of(wallMicros), () -> 0, () -> nanos);

    @Test
    void aMonotonicClockThatRunsFastDoesNotTakeItAhead_evenIfTheReadingsJitter() {
        for (int second = 0; second < 1000; second++) {
            nanos += 1_100_000_000;
            wallMicros += second % 2 == 0 ? -SECOND / 2 : 5 * SECOND / 2;
            assertThat(clock.micros()).isBetween(wallMicros, wallMicros + SECOND / 2);
        }
    }

    @Test
    void itRunsOnWhileTheWallClockIsBehind_andDoesNotJumpWhenThatIsSetRight() {
        long start = clock.micros();
        wallMicros -= DAY;
        nanos += 1_000_000_000;
        assertThat(clock.micros()).isEqualTo(start + SECOND);
        assertThat(clock.isAhead()).isTrue();
        wallMicros += DAY + SECOND;
        assertThat(clock.micros()).isEqualTo(start + SECOND);
        assertThat(clock.isAhead()).isFalse();
    }
}
