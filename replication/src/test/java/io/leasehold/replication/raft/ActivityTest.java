package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ActivityTest {
    @Test
    void onlyAnIdleNodeRests_untilItsNextEvent() {
        AtomicLong nanos = new AtomicLong();
        Activity activity = new Activity(nanos::get);
        assertThat(activity.rest(Duration.ofMillis(1))).isFalse();
        nanos.set(Duration.ofMinutes(1).toNanos());
        assertThat(activity.rest(Duration.ofMillis(1))).isTrue();
        FutureTask<Boolean> rest = new FutureTask<>(() -> activity.rest(Duration.ofDays(1)));
        Thread resting = Thread.ofPlatform().daemon().start(rest);
        Await.until(Duration.ofSeconds(30), "it rests", () -> resting.getState() == Thread.State.TIMED_WAITING);

        activity.note();

        assertThat(rest).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(false);
    }
}
