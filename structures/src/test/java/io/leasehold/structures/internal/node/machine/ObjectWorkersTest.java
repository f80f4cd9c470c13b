package io.leasehold.structures.internal.node.machine;

import io.leasehold.testkit.Await;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

final class ObjectWorkersTest {
    private static final Duration WAIT = Duration.ofSeconds(30);

    private final ObjectWorkers workers = new ObjectWorkers(2, WAIT, () -> 0);

    private WeakReference<Object> runWave() {
        Object item = new Object();
        workers.runAll(List.of(item, item), _ -> { });
        return new WeakReference<>(item);
    }

    @Test
    void anAssistantThatNeverReturnsKeepsNoLaterWave() {
        Semaphore stall = new Semaphore(0);
        Thread.ofVirtual().start(() -> workers.runAll(List.of(1, 2), _ -> stall.acquireUninterruptibly()));
        Await.until(WAIT, "the assistant is stuck", () -> stall.getQueueLength() == 2);

        WeakReference<Object> item = runWave();

        Await.until(WAIT, "the wave is collected", () -> {
            System.gc();
            return item.get() == null;
        });
        stall.release(2);
    }
}
