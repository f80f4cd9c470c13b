package io.leasehold.trials.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.history.Operation;
import org.junit.jupiter.api.Test;

/// A survivor's wait counts only as far as other clients have caused it.
final class WaitsTest {
    private long now = 1000;
    private final Waits waits = new Waits(() -> now);

    private void note(int client, long returnedNanos, long withheldNanos) {
        waits.note("queue", new Operation(client, Operation.Kind.DEQUEUE, "queue", 0, 0, 0, now, returnedNanos), withheldNanos);
    }

    private void call(int client) {
        note(client, Span.NEVER, 0);
    }

    private long respondAfter(int client, long nanos) {
        now += nanos;
        note(client, now, 0);
        return waits.longestNanos();
    }

    @Test
    void aWaitLastsThroughFailedCalls_withoutTheTimeThatTheHostHasWithheld() {
        call(0);
        now += 100;
        call(0);
        assertThat(respondAfter(0, 100)).isEqualTo(200);
        call(0);
        now += 1000;
        note(0, now, 700);
        assertThat(waits.longestNanos()).isEqualTo(300);
    }

    @Test
    void aWaitCountsFromTheEndOfTheNodesPause() {
        call(0);
        waits.pause(Waits.NODE);
        assertThat(respondAfter(0, 500)).isZero();
        call(0);
        now += 500;
        waits.resume(Waits.NODE);
        now += 30;
        waits.resume(Waits.NODE);
        assertThat(respondAfter(0, 20)).isEqualTo(50);
    }

    @Test
    void aPausedClientIsNoSurvivor_untilItsNextCall() {
        call(0);
        call(1);
        waits.pause(1);
        assertThat(respondAfter(0, 100)).isEqualTo(100);
        waits.resume(1);
        assertThat(respondAfter(1, 500)).isEqualTo(100);
        call(1);
        assertThat(respondAfter(1, 200)).isEqualTo(200);
    }

    @Test
    void aWaitIsSharedAmongThoseWhoWereStruck() {
        call(0);
        assertThat(waits.hasGoneOnSince(0, now)).isTrue();
        assertThat(waits.hasGoneOnSince(0, now + 1)).isFalse();
        waits.strike();
        waits.strike();
        assertThat(respondAfter(0, 600)).isEqualTo(300);
        assertThat(waits.hasGoneOnSince(0, now)).isTrue();
        waits.overcome();
        call(0);
        assertThat(respondAfter(0, 400)).isEqualTo(400);
    }
}
