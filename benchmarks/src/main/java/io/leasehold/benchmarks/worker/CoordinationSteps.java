package io.leasehold.benchmarks.worker;

import com.google.common.base.Preconditions;
import io.leasehold.benchmarks.worker.EverydaySteps.Step;
import io.leasehold.benchmarks.workload.CoordinationStore;
import io.leasehold.benchmarks.workload.EverydayRow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Makes the steps of the rows of coordination.
record CoordinationSteps(Workbench workbench, CoordinationStore store, int messageBytes) {
    private static final int BURST = 100;
    private static final int DELIVERY_SECONDS = 30;

    Step stepOf(EverydayRow row) throws Exception {
        return switch (row) {
            case PERMIT -> store::usePermit;
            case ELECTION -> store::leadBriefly;
            case RATE_LIMIT -> () -> Preconditions.checkState(store.admit(ThreadLocalRandom.current().nextInt(CoordinationStore.KEYS)),
                    "the limiter has refused a key below its rate");
            case EVENT -> changed(row.name());
            case MESSAGE -> published(row.name(), 1, 1);
            case PUBLISH -> published(row.name(), 1, BURST);
            case PUBLISH_TO_TEN -> published(row.name(), 10, BURST);
            default -> throw new IllegalArgumentException(row + " is no row of coordination");
        };
    }

    /// The step writes an entry, and waits until the listener has heard of it.
    private Step changed(String map) throws Exception {
        Semaphore heard = workbench.keep(map, () -> {
            Semaphore changes = new Semaphore(0);
            store.listen(map, changes::release);
            return changes;
        });
        byte[] value = new byte[messageBytes];
        return () -> {
            store.change(map, value);
            Preconditions.checkState(heard.tryAcquire(DELIVERY_SECONDS, TimeUnit.SECONDS), "an event has not arrived");
        };
    }

    /// The step publishes messages one after the other, and waits until each subscriber has them all.
    private Step published(String topic, int subscribers, int messages) throws Exception {
        Semaphore served = workbench.keep(topic, () -> {
            Semaphore done = new Semaphore(0);
            for (int i = 0; i < subscribers; i++) {
                AtomicLong received = new AtomicLong();
                store.subscribe(topic, () -> {
                    if (received.incrementAndGet() % messages == 0) {
                        done.release();
                    }
                });
            }
            return done;
        });
        byte[] message = new byte[messageBytes];
        return () -> {
            for (int i = 0; i < messages; i++) {
                store.publish(topic, message);
            }
            Preconditions.checkState(served.tryAcquire(subscribers, DELIVERY_SECONDS, TimeUnit.SECONDS), "a message has not arrived");
        };
    }
}
