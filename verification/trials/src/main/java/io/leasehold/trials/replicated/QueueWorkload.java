package io.leasehold.trials.replicated;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.trials.driver.Payload;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// One client adds numbered elements to a queue, and another must get each of them once, in order and intact. The elements are large, so
/// that the log outgrows a snapshot every few rounds.
final class QueueWorkload implements Workload {
    private static final int ELEMENT_BYTES = 48 << 10;
    /// The consumer leaves so many in the queue, so that snapshots and restarts have elements to keep.
    private static final int BACKLOG = 16;
    private static final int CAPACITY = 4 * BACKLOG;

    private final RemoteQueue<byte[]> producer;
    private final RemoteQueue<byte[]> consumer;
    private final Report report;
    private final AtomicLong added = new AtomicLong();
    private long taken;

    QueueWorkload(TestCluster nodes, Report report) {
        this.report = report;
        producer = open(nodes);
        consumer = open(nodes);
    }

    private static RemoteQueue<byte[]> open(TestCluster nodes) {
        return nodes.connect().queue("queue", Codec.BYTES).capacity(CAPACITY).timeout(TestCluster.LONG).replicasOn(nodes.all()).open();
    }

    @Override
    public List<BooleanSupplier> begin(int round) {
        return List.of(this::add, () -> added.get() - taken > BACKLOG && take());
    }

    private boolean add() {
        boolean isAdded = producer.offer(Payload.of(0, added.get(), ELEMENT_BYTES));
        added.addAndGet(isAdded ? 1 : 0);
        return isAdded;
    }

    private boolean take() {
        byte[] element = consumer.poll();
        if (!Arrays.equals(element, Payload.of(0, taken, ELEMENT_BYTES))) {
            throw new AssertionError("the queue gave " + (element == null ? "nothing" : "element " + ByteBuffer.wrap(element).getLong())
                    + " in place of an intact element " + taken);
        }
        taken++;
        return true;
    }

    @Override
    public void check() {
        report.elements = taken;
        assertEquals(added.get() - taken, consumer.size(), "the queue has a wrong size after " + added + " elements were added");
    }
}
