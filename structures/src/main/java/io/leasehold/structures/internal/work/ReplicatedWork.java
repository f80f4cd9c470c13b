package io.leasehold.structures.internal.work;

import io.leasehold.structures.internal.replicated.ObjectStore;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A work queue behind a group's log. Its leader appends an entry when a job falls due, which ends the watches.
record ReplicatedWork(ObjectStore object, String what) implements WorkStore, WorkStore.Target {
    @Override
    public WorkResult run(WorkOperation operation, boolean waits) {
        return Decoder.read(object.apply(object.client().begin(what).waiting(waits), operation.encode(), operation.isQuery()),
                WorkResult::decode);
    }

    @Override
    public <T extends @Nullable Object> T apply(Function<Target, T> use) {
        return use.apply(this);
    }

    @Override
    public CompletableFuture<?> watch(boolean isDead) {
        return object.client().await(object.structure().places().getFirst(), isDead);
    }

    @Override
    public void close() {
        object.close();
    }
}
