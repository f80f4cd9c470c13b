package io.leasehold.lease.internal.client.call;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class SentAheadTest {
    /// A parallel stream passes a map's iterator, whose next page is in flight, from thread to thread. Here a worker leads meanwhile.
    @Test
    void theEndOfACallWakesTheThreadThatAwaitsIt_althoughAnotherHasSentIt() {
        CountDownLatch mayEnd = new CountDownLatch(1);
        CallClient client = new CallClient(() -> {
            mayEnd.await();
            throw new IOException("refused");
        }, new SessionState(EndpointAddress.parse("soft:127.0.0.1:1")), System::nanoTime, CallClient.UNLIMITED_NANOS, true, byte[]::new);
        BlockingCall call = client.sendAhead("engine", 1, false, ByteBuffer.allocate(1));
        FutureTask<ByteBuffer> outcome = new FutureTask<>(() -> client.await(call));
        Thread other = Thread.ofPlatform().daemon().start(outcome);
        Await.until(Duration.ofSeconds(60), "the other thread waits", () -> client.equals(LockSupport.getBlocker(other)));

        mayEnd.countDown();

        assertThatThrownBy(outcome::get).hasCauseInstanceOf(NodeUnavailableException.class);
    }
}
