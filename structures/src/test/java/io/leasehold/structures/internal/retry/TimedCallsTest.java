package io.leasehold.structures.internal.retry;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class TimedCallsTest {
    /// The caller leaves a slice before its grace ends, and still waits when the attempt finds that out.
    @Test
    void anAttemptThatEndsBecauseItsCallerHasLeftGivesThatCallerNothing() {
        FailOver failOver = new FailOver(System::nanoTime, Duration.ofHours(1));
        failOver.noteSearch(3);
        TimedCalls calls = new TimedCalls("taking", Thread.ofPlatform().daemon()::start, failOver, () -> 2 * TimedCalls.SLICE_NANOS);

        String taken = calls.begin(0, () -> false).take(() -> null, () -> {
            while (!Stake.isLeft()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
            }
            Stake.raise();
            return "an element";
        }, _ -> { }, () -> "nothing");

        assertThat(taken).isEqualTo("nothing");
    }
}
