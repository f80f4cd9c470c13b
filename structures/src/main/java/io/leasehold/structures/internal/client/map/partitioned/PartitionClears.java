package io.leasehold.structures.internal.client.map.partitioned;

import io.leasehold.structures.internal.memory.BulkChange;
import io.leasehold.structures.internal.protocol.map.Cleared;
import io.leasehold.structures.internal.protocol.map.ScanPage;
import io.leasehold.structures.internal.retry.Begun;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Has the nodes clear the partitions of a map, once.
///
/// The caller's own thread sends the first calls of all open partitions before it waits for any. A small map thus takes one round trip,
/// and no other thread.
final class PartitionClears<K, V> {
    private final List<PartitionRoute<K, V>> partitions;
    private final BulkChange removals;
    private volatile boolean areAllDone = true;
    /// The calls behind one that has met an obstacle must not each wait for a timeout of their own.
    private boolean insists = true;

    PartitionClears(List<PartitionRoute<K, V>> partitions, BulkChange removals) {
        this.partitions = partitions;
        this.removals = removals;
    }

    /// Returns a step for each partition that is not done. Those steps may run side by side, and they throw the failures.
    List<Runnable> makeFirstCalls() {
        List<Supplier<@Nullable Cleared>> outcomes = new ArrayList<>();
        partitions.forEach(partition -> outcomes.add(send(partition)));
        List<Runnable> rest = new ArrayList<>();
        for (int i = 0; i < partitions.size(); i++) {
            PartitionRoute<K, V> partition = partitions.get(i);
            try {
                Cleared first = Objects.requireNonNullElse(outcomes.get(i).get(), new Cleared(0, 0));
                removals.note(first.removed());
                if (first.next() < ScanPage.END) {
                    rest.add(() -> finish(partition, first.next()));
                }
            } catch (RuntimeException e) {
                insists = false;
                rest.add(() -> {
                    throw e;
                });
            }
        }
        return rest;
    }

    private Supplier<@Nullable Cleared> send(PartitionRoute<K, V> partition) {
        try {
            Begun<Cleared> begun = partition.beginClear(() -> insists);
            return () -> await(begun);
        } catch (RuntimeException e) {
            // The calls that have left still need their outcomes.
            return () -> {
                throw e;
            };
        }
    }

    private @Nullable Cleared await(@Nullable Begun<Cleared> begun) {
        if (begun == null) {
            return null;
        }
        Cleared first = begun.outcome().get();
        insists &= first != null;
        return first;
    }

    private void finish(PartitionRoute<K, V> partition, int position) {
        if (!partition.map().clearFrom(position, removals)) {
            areAllDone = false;
        }
    }

    /// Whether no partition is left to the caller, after all steps.
    boolean areAllDone() {
        return areAllDone;
    }
}
