package io.leasehold.trials;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.history.Operation;
import io.leasehold.trials.driver.CallHistory;
import io.leasehold.trials.driver.CallState;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// What clients did is judged when all have said that they rest, and how long they waited by how many were struck.
final class DiaryTest {
    private final Disturbances disturbances = new Disturbances();
    private final CallHistory history = new CallHistory(System::nanoTime, _ -> { });
    private final Diary diary = new Diary(0, disturbances, history);

    private long nanos = 1000;

    private void hear(String... lines) {
        diary.read(Stream.of(lines));
    }

    private String call(long id, boolean isVoid, long returnedNanos) {
        Operation call = new Operation(0, Operation.Kind.DEQUEUE, Labour.FIFO, 0, 0, 0, nanos, returnedNanos);
        return Diary.line(new CallState(id, isVoid, call), 0);
    }

    private String called() {
        return call(0, false, Long.MAX_VALUE);
    }

    private String answered() {
        return call(0, false, nanos);
    }

    @Test
    void aRefusedCallLeavesTheHistory_oneInDoubtStays_andBothProlongTheStall() {
        hear(call(1, false, Long.MAX_VALUE), call(1, true, Long.MAX_VALUE));
        nanos += 100;
        hear(call(2, false, Long.MAX_VALUE));
        nanos += 100;
        hear(called(), answered());
        assertThat(diary.longestStallNanos()).isEqualTo(200);
        assertThat(history.operations()).map(Operation::isPending).containsExactlyInAnyOrder(true, false);
    }

    @Test
    void aStallCountsFromTheEndOfTheNodesPause_andNotForAPausedClient() {
        long before = System.nanoTime() - 1;
        long later = before + Duration.ofHours(1).toNanos();
        disturbances.begin(1);
        assertThat(disturbances.undisturbed(0, before, later)).isEqualTo(later - before);
        assertThat(disturbances.undisturbed(1, before, later)).isZero();
        disturbances.begin(Disturbances.NODE);
        assertThat(disturbances.undisturbed(0, before, later)).isZero();
        long paused = System.nanoTime();
        disturbances.end(Disturbances.NODE);
        disturbances.end(1);
        assertThat(disturbances.undisturbed(0, before, later)).isBetween(later - System.nanoTime(), later - paused);
        assertThat(disturbances.undisturbed(1, later, later + 5)).isEqualTo(5);
    }

    /// Who takes over from one that was struck may be struck as well, and then others wait twice.
    @Test
    void aStallIsSharedAmongThoseWhoWereStruck() {
        diary.expectWork();
        hear(Diary.WORKS, called());
        assertThat(diary.hasGoneOnSince(nanos)).isTrue();
        assertThat(diary.hasGoneOnSince(nanos + 1)).isFalse();
        disturbances.strike();
        disturbances.strike();
        nanos += 600;
        hear(answered());
        assertThat(diary.hasGoneOnSince(nanos)).isTrue();
        assertThat(diary.longestStallNanos()).isEqualTo(300);
        disturbances.overcome();
        hear(called());
        nanos += 400;
        hear(answered());
        assertThat(diary.longestStallNanos()).isEqualTo(400);
    }

    /// What a client did that was started last was missing: it was taken to rest before it had begun.
    @Test
    void whoWasToldToWorkDoesNotRestBeforeItHasBegun() {
        assertThat(diary.rests()).isTrue();
        diary.expectWork();
        assertThat(diary.rests()).isFalse();
        assertThat(diary.works()).isFalse();
        hear(Diary.WORKS, called(), answered());
        assertThat(diary.works()).isTrue();
        assertThat(diary.rests()).isFalse();
        hear(Diary.RESTS);
        assertThat(diary.rests()).isTrue();
        assertThat(diary.works()).isFalse();
        assertThat(history.operations()).hasSize(1);
    }
}
