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
    private boolean remembers = true;
    private int shared;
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

                @Override
                public boolean remembers() {
                    return remembers;
                }

                @Override
                public int sharedMillis() {
                    return shared;
                }

                @Override
                public void share(int termMillis) {
                    shared = termMillis;
                }
            });

    @Test
    void aNodeThatCannotRememberGrantsOnlyTheUsualTerm() {
        remembers = false;
        assertThat(time.approve(15_000, true)).isEqualTo(4500);
        assertThat(recorded).containsExactly(4500);
    }

    @Test
    void aSuccessorWaitsOutTheSharedTerm_andRecordsThatForItsNextRun() {
        time.beginSuccession();
        assertThat(time.share(17_500)).isEqualTo(18_000);
        assertThat(recorded).containsExactly(6250, 19_000);
        nanos.set(23 * SECOND);
        assertThat(time.isInSuccession()).isTrue();
        nanos.set(24 * SECOND);
        assertThat(time.isInSuccession()).isFalse();
        assertThat(time.share(Integer.MAX_VALUE)).isEqualTo(20_000);
    }

    @Test
    void aSuccessorWaitsOutARenewalThatADiscardedNodeConfirmsLate() {
        time.beginSuccession();
        assertThat(time.share(6000)).isEqualTo(6000);
        assertThat(recorded).containsExactly(6250, 7000);
    }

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
    void aRecordFromTheGraceIsRepeatedOnceAfterIt() {
        assertThat(time.approve(4500, false)).isEqualTo(4500);
        nanos.set(5 * SECOND);
        assertThat(time.approve(4500, false)).isEqualTo(4500);
        assertThat(time.approve(4500, false)).isEqualTo(4500);
        assertThat(recorded).containsExactly(4500, 4500);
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
