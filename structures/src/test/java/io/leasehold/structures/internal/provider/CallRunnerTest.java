package io.leasehold.structures.internal.provider;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.internal.handle.StructureCalls;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class CallRunnerTest {
    private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 1_000);
    private final CallRunner runner = new CallRunner(now::get);

    private boolean runsOnThisThread(Duration takes) {
        Thread caller = Thread.currentThread();
        byte[] response = runner.run(() -> {
            now.addAndGet(takes.toNanos());
            return new byte[] {(byte) (Thread.currentThread().equals(caller) ? 1 : 0)};
        }).join();
        assertThat(response[0]).isEqualTo(StructureCalls.DONE);
        return response[1] == 1;
    }

    @Test
    void callsGetThreadsOnlyForAWhileAfterAStall() {
        assertThat(runsOnThisThread(Duration.ofMillis(10))).isTrue();
        assertThat(runsOnThisThread(Duration.ofSeconds(1))).isTrue();
        assertThat(runsOnThisThread(Duration.ofSeconds(6))).isFalse();
        assertThat(runsOnThisThread(Duration.ZERO)).as("the second stall counts too").isFalse();
        now.addAndGet(Duration.ofSeconds(6).toNanos());
        assertThat(runsOnThisThread(Duration.ZERO)).isTrue();
    }
}
