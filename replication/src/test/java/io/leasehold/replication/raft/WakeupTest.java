package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class WakeupTest {
    @Test
    void signalsBeforeAWaitEndThatWait_andNoOther() throws InterruptedException {
        Wakeup wakeup = new Wakeup(Duration.ZERO);
        assertThat(wakeup.await(1, TimeUnit.NANOSECONDS)).as("the replaced object may have had a signal").isTrue();
        wakeup.signal();
        wakeup.signal();

        assertThat(wakeup.await(1, TimeUnit.NANOSECONDS)).isTrue();
        assertThat(wakeup.await(1, TimeUnit.NANOSECONDS)).isFalse();
    }
}
