package io.leasehold.lease.internal.client.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class HeartbeatPaceTest {
    private static int[] duePeriods(IntPredicate isDue) {
        return IntStream.rangeClosed(1, 8).filter(isDue).toArray();
    }

    @Test
    void aQuietSessionSendsEveryFourthHeartbeat_unlessItsTermIsShort() {
        HeartbeatPace usual = new HeartbeatPace(250, 1250);
        HeartbeatPace shorter = new HeartbeatPace(250, 749);
        HeartbeatPace shortest = new HeartbeatPace(250, 100);

        assertThat(duePeriods(_ -> usual.isDue(false, 0))).containsExactly(4, 8);
        assertThat(duePeriods(_ -> shorter.isDue(false, 0))).containsExactly(2, 4, 6, 8);
        assertThat(duePeriods(_ -> shortest.isDue(false, 0))).hasSize(8);
    }

    @Test
    void aPeriodEndsOnAnInstantThatAllSessionsShare_andIsNeverLonger() {
        HeartbeatPace pace = new HeartbeatPace(250, 1250);

        assertThat(IntStream.range(-500, 500)).allSatisfy(now -> {
            assertThat(pace.delayNanos(now)).isBetween(201L, 250L);
            assertThat((now + pace.delayNanos(now)) % 50).isZero();
        });
    }

    @Test
    void aSessionThatHoldsOrDoesAnythingSendsAll() {
        HeartbeatPace pace = new HeartbeatPace(250, 1250);

        assertThat(duePeriods(_ -> pace.isDue(true, 0))).hasSize(8);
        assertThat(duePeriods(period -> pace.isDue(false, period))).hasSize(8);
    }
}
