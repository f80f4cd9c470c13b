package io.leasehold.lease.internal.node.holds;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.resident.GrantedTerms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class HoldTimeTest {
    private static final long SECOND = 1_000_000_000;

    private final AtomicLong nanos = new AtomicLong();
    private final List<Integer> recorded = new ArrayList<>();
    private final HoldTime time = new HoldTime(
            NodeOptions.ofMemory(1 << 20).withTerms(Duration.ofSeconds(20), Duration.ofSeconds(10)).withClock(nanos::get), nanos::get,
            new GrantedTerms() {
                @Override
                public long graceNanos() {
                    return 5 * SECOND;
                }

                @Override
                public boolean hadOwnLocks() {
                    return false;
                }

                @Override
                public void record(int termMillis, boolean isOwn) {
                    recorded.add(termMillis);
                }
            });

    @Test
    void aPauseOfTheNodeDoesNotCountAgainstItsClients() {
        nanos.addAndGet(SECOND / 10);
        assertThat(time.listenedNanos()).isEqualTo(SECOND / 10);
        nanos.addAndGet(30 * SECOND);
        assertThat(time.listenedNanos()).isEqualTo(SECOND / 10);
        nanos.addAndGet(SECOND / 10);
        assertThat(time.listenedNanos()).isEqualTo(SECOND / 5);
    }

    @Test
    void theGraceEndsByTheClock() {
        nanos.set(5 * SECOND - 1);
        assertThat(time.isInGrace()).isTrue();
        nanos.incrementAndGet();
        assertThat(time.isInGrace()).isFalse();
    }

    @Test
    void risingTermsAreRecordedInFewSteps() {
        for (int term = 4500; term <= 20_000; term++) {
            assertThat(time.approve(term, false)).isEqualTo(term).isLessThanOrEqualTo(recorded.getLast());
        }
        assertThat(recorded).containsExactly(4500, 6000, 20_000);
    }

    @Test
    void eachLongerTermIsRecorded_andNoneExceedsTheNodesLongest() {
        assertThat(List.of(4500, 1000, 4500, 60_000).stream().map(term -> time.approve(term, false)))
                .containsExactly(4500, 1000, 4500, 20_000);
        assertThat(recorded).containsExactly(4500, 20_000);
    }
}
