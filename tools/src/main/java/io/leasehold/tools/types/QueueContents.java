package io.leasehold.tools.types;

import io.leasehold.structures.Leasehold;
import io.leasehold.structures.QueueBuilder;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.RemoteQueue;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// The elements of a queue, with those that are not acknowledged yet.
final class QueueContents implements Contents {
    @Override
    public String type() {
        return "queue";
    }

    @Override
    public int codecs() {
        return 1;
    }

    @Override
    public Map<String, Long> size(Leasehold client, Item.Structure structure) {
        return Map.of("size", (long) client.queue(structure.name(), structure.codec(0)).open().size());
    }

    @Override
    public void dump(Job job, Item.Structure structure, Consumer<Item> out) {
        try (RemoteQueue<byte[]> queue = job.client().queue(structure.name(), structure.codec(0)).open()) {
            queue.scan().forEach(element -> out.accept(new Item.Bytes(element)));
        }
    }

    @Override
    public void checkRestorable(Leasehold client, Item.Structure structure) {
        QueueOptions _ = options(structure);
    }

    /// A queue stores a visibility timeout even if it does not use it, and refuses an opener that names another.
    private static QueueOptions options(Item.Structure structure) {
        QueueOptions usual = QueueOptions.bounded((int) structure.capacity()).withTimeout(LOAD_TIMEOUT);
        QueueOptions stored = usual.withSlotsPerSegment(structure.option("slotsPerSegment", usual.slotsPerSegment()))
                .withVisibility(Duration.ofNanos(structure.options().getOrDefault("visibilityNanos", usual.visibility().toNanos())));
        return structure.visibility().isZero() ? stored : stored.acknowledged(structure.visibility());
    }

    @Override
    public Target restore(Job job, Item.Structure structure, int replicas) {
        QueueBuilder<byte[]> builder = job.client().queue(structure.name(), structure.codec(0)).options(options(structure));
        RemoteQueue<byte[]> queue = (replicas == 0 ? builder : builder.replicas(replicas)).open();
        AtomicLong room = new AtomicLong(structure.capacity());
        return Target.ofBytes(elements -> {
            int fitting = Math.clamp(room.getAndAdd(-elements.size()), 0, elements.size());
            queue.addAll(elements.subList(0, fitting));
            elements.subList(fitting, elements.size()).forEach(element -> putWhenThereIsRoom(queue, element, job.progress()));
        }, queue::close);
    }

    /// A bounded queue may have held more than its capacity, with the elements that consumers had not acknowledged.
    private static void putWhenThereIsRoom(RemoteQueue<byte[]> queue, byte[] element, Progress progress) {
        try {
            if (!queue.offer(element)) {
                progress.warn("queue '" + queue.name() + "' is full, and the restore waits until a consumer makes room");
                queue.put(element);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the restore was interrupted", e);
        }
    }

    @Override
    public boolean allowsCapacity(long capacity) {
        return capacity >= 1 && capacity <= Integer.MAX_VALUE;
    }
}
