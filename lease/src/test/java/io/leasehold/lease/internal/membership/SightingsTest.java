package io.leasehold.lease.internal.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.ClusterMember;
import io.leasehold.rdma.EndpointAddress;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SightingsTest {
    private static final Duration PERIOD = Duration.ofMillis(400);
    private static final long LOOK = PERIOD.toNanos() / Sightings.LOOK_SHARE;

    private final Sightings sightings = new Sightings(0);
    private Registration last = new Registration(3, EndpointAddress.parse("soft:10.0.0.3:7471"), 77, 1 << 20, PERIOD, 0);
    private long now;

    private void look(Map<Integer, Registration> found) {
        now += LOOK;
        sightings.look(found, now);
    }

    private void lookAtABeat() {
        last = last.next();
        look(Map.of(3, last));
    }

    private boolean isSuspect() {
        return sightings.members().getFirst().isSuspect();
    }

    @Test
    void aNodeThatIsSilentIsSuspectBeforeThreePeriods_andAtTwoNotYet() {
        lookAtABeat();
        long beat = now - LOOK;
        while (!isSuspect()) {
            look(Map.of(3, last));
            assertThat(now - beat).as("nanoseconds of silence").isLessThan(3 * PERIOD.toNanos());
        }
        assertThat(now - beat).isGreaterThan(2 * PERIOD.toNanos());
        lookAtABeat();
        assertThat(isSuspect()).isFalse();
    }

    @Test
    void aNodeThatIsNotOnTheBoardAnyMoreIsSuspectLikewise_andNotForgotten() {
        lookAtABeat();
        for (int i = 0; i < 3 * Sightings.LOOK_SHARE; i++) {
            look(Map.of());
        }
        assertThat(sightings.members()).singleElement()
                .isEqualTo(new ClusterMember(3, last.address(), 77, 1 << 20, true));
    }

    @Test
    void whileTheBoardIsAwayNobodyBecomesSuspect() {
        lookAtABeat();
        now += Duration.ofMinutes(10).toNanos();
        look(Map.of());
        assertThat(isSuspect()).as("after ten minutes without a look, and an empty board").isFalse();
        lookAtABeat();
        assertThat(isSuspect()).isFalse();
    }

    @Test
    void aNodeThatReturnsIsKnownByItsNewEpoch() {
        lookAtABeat();
        look(Map.of(3, new Registration(3, last.address(), 78, 1 << 20, PERIOD, 0)));
        assertThat(sightings.members().getFirst().epoch()).isEqualTo(78);
    }
}
