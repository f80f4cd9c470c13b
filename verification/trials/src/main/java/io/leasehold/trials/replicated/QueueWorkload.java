package io.leasehold.trials.replicated;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteQueue;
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

    private static byte[] element(long number) {
        byte[] element = new byte[ELEMENT_BYTES];
        Arrays.fill(element, (byte) number);
        return ByteBuffer.wrap(element).putLong(number).array();
    }

    @Override
    public List<BooleanSupplier> begin(int round) {
        return List.of(this::add, () -> added.get() - taken > BACKLOG && take());
    }

    private boolean add() {
        boolean isAdded = producer.offer(element(added.get()));
        added.addAndGet(isAdded ? 1 : 0);
        return isAdded;
    }

    private boolean take() {
        byte[] element = consumer.poll();
        if (!Arrays.equals(element, element(taken))) {
            throw new AssertionError("the queue gave " + (element == null ? "nothing" : "element " + ByteBuffer.wrap(element).getLong())
                    + " in place of an intact element " + taken);
        }
        taken++;
        return true;
    }

    @Override
    public void check() {
        report.elements = taken;
        int size = consumer.size();
        if (size != added.get() - taken) {
            throw new AssertionError("the queue has " + size + " elements after " + added + " were added and " + taken + " taken");
        }
    }
}
