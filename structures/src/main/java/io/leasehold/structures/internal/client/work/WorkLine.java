package io.leasehold.structures.internal.client.work;

import io.leasehold.structures.internal.client.cluster.MachineStore;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Remembers what the line of consumers, or that of dead letters, has said when it was last found idle. Thread-safe.
public final class WorkLine {
    /// A watch is renewed after this time, which bounds the harm of one that the node has lost.
    private static final long WATCH_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

    private final MachineStore store;
    private final boolean isDead;
    private volatile MachineStore.@Nullable Idle idle;

    public WorkLine(MachineStore store, boolean isDead) {
        this.store = store;
        this.isDead = isDead;
    }

    /// Takes the result of a receive.
    public void note(WorkResult result) {
        if (result instanceof WorkResult.Idle(long dueMicros, long nowMicros)) {
            long waitNanos = Math.min(WATCH_NANOS_MAX, TimeUnit.MICROSECONDS.toNanos(dueMicros - nowMicros));
            idle = new MachineStore.Idle(dueMicros, store.pacing().clock().getAsLong() + waitNanos);
        }
    }

    /// Completes when the line may have a job. It does not block.
    public CompletableFuture<?> watch() {
        return store.watch(isDead, idle);
    }
}
