package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.internal.node.memory.NodeHeap;
import io.leasehold.lease.internal.time.TimerQueue.Timer;
import io.leasehold.rdma.RdmaException;
import java.lang.System.Logger.Level;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Queues the heaps that wait for `Resident.inspect`. It takes one at a time, so the end of a session with many heaps does not bring as
/// many engines to life at once. Only the control thread uses it.
final class Inspections {
    private static final System.Logger LOG = System.getLogger(Inspections.class.getName());
    /// Writers that leave a heap within this time share an inspection.
    private static final long DELAY_NANOS = 1_000_000_000;

    private final EngineChores.Host host;
    private final Function<NodeHeap, @Nullable BooleanSupplier> inspectionOf;
    private final Timer<Runnable> timer = new Timer<>(this::onTimer);
    private final SequencedSet<NodeHeap> waiting = new LinkedHashSet<>();
    private final SequencedSet<NodeHeap> due = new LinkedHashSet<>();
    private @Nullable NodeHeap current;
    private boolean isClosed;

    /// Creates an empty queue.
    ///
    /// @param inspectionOf gives a heap an engine, and returns the job that inspects it and says whether it has; `null` if there is no room
    Inspections(EngineChores.Host host, Function<NodeHeap, @Nullable BooleanSupplier> inspectionOf) {
        this.host = host;
        this.inspectionOf = inspectionOf;
    }

    void add(NodeHeap heap) {
        if (!isClosed && waiting.add(heap) && !timer.isSet()) {
            host.timerQueue().set(timer, host.clock().getAsLong() + DELAY_NANOS);
        }
    }

    /// Forgets a heap that is about to be destroyed.
    void remove(NodeHeap heap) {
        waiting.remove(heap);
        due.remove(heap);
    }

    /// Whether the heap is being inspected, so that its engine has to stay.
    boolean isAt(NodeHeap heap) {
        return heap.equals(current);
    }

    private void onTimer() {
        due.addAll(waiting);
        waiting.clear();
        beginNext();
    }

    private void beginNext() {
        while (current == null && !due.isEmpty()) {
            NodeHeap heap = due.removeFirst();
            try {
                begin(heap);
            } catch (RdmaException e) {
                // The first engine on a card needs a queue pair for its atomics. Its one-sided clients can do without.
                LOG.log(Level.WARNING, "the node cannot look for expired entries in '" + heap.name() + "'", e);
            }
        }
    }

    private void begin(NodeHeap heap) {
        BooleanSupplier inspection = inspectionOf.apply(heap);
        if (inspection == null) {
            add(heap);
            return;
        }
        current = heap;
        host.worker().execute(() -> {
            boolean isDone = inspection.getAsBoolean();
            host.controlThread().execute(() -> end(heap, isDone));
        });
    }

    private void end(NodeHeap heap, boolean isDone) {
        current = null;
        // A heap is sealed while it moves, and stays here if the move fails.
        if (!isDone && heap.equals(host.heaps().findHeap(heap.id()))) {
            add(heap);
        }
        host.onRest().accept(heap);
        beginNext();
    }

    void close() {
        isClosed = true;
        waiting.clear();
        due.clear();
        host.timerQueue().cancel(timer);
    }
}
