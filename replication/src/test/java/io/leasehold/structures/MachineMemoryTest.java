package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.Collections;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Rate limiters and topics give back what a node's ledger has charged them with.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class MachineMemoryTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(1).startAll();
    private final Leasehold client = cluster.connect();

    private long storedBytes() {
        return cluster.node(0).embedded().limits().stream().filter(usage -> usage.limit() == Limit.JAVA_HEAP).mapToLong(LimitUsage::used)
                .sum();
    }

    @Test
    void idleKeysGiveTheirMemoryBack() {
        RemoteRateLimiter<String> limiter = client.rateLimiter("logins", Codec.UTF_8).rate(1, Duration.ofHours(1)).open();
        // The engine keeps buffers for the longest request and response that it has had.
        limiter.setRate(1, Duration.ofHours(2));
        limiter.reset("x".repeat(1024));
        long before = storedBytes();
        IntStream.range(0, 500).forEach(i -> limiter.tryAcquire(i + "x".repeat(1000)));
        Await.until(TestCluster.LONG, "the keys are charged", () -> storedBytes() > before + 500_000);

        limiter.setRate(1, Duration.ofMillis(1));

        Await.until(TestCluster.LONG, "the keys are free", () -> storedBytes() <= before);
        assertThat(limiter.counts().keys()).isZero();
    }

    @Test
    void destroyedTopicsGiveTheirMemoryBack() {
        long before = storedBytes();
        for (int i = 0; i < 20; i++) {
            RemoteTopic<byte[]> topic = client.topic("news" + i, Codec.BYTES).open();
            Subscription _ = topic.subscribe(_ -> { }, () -> { });
            topic.publishAll(Collections.nCopies(10, new byte[2500]));
        }
        Await.until(TestCluster.LONG, "the messages are charged", () -> storedBytes() > before + 500_000);

        IntStream.range(0, 20).forEach(i -> client.destroy("news" + i));

        Await.until(TestCluster.LONG, "the topics are free", () -> storedBytes() <= before);
    }
}
