package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.internal.client.control.SessionState;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A call that may wait at the node for long. Only the library depends on its future, so the thread that ends the call completes that.
final class ParkedCall extends ClientCall {
    /// Parked calls leave so many places to the other calls of their pipe.
    private static final int SPARED_CALLS = 256;

    private final CallClient client;
    private final CompletableFuture<byte[]> future = new CompletableFuture<>();

    ParkedCall(String provider, long allocation, boolean isUpdate, byte[] payload, SessionState state, CallClient client) {
        super(provider, allocation, isUpdate, ByteBuffer.wrap(payload), state);
        this.client = client;
    }

    /// Makes the call. The client withdraws it when the timeout passes, or when the owner of the future completes that.
    CompletableFuture<byte[]> start(long timeoutNanos, long lingerNanos) {
        try {
            client.requireRoom(provider, SPARED_CALLS);
        } catch (CapacityException e) {
            return CompletableFuture.failedFuture(e);
        }
        client.start(this, timeoutNanos, Thread.currentThread().isVirtual() ? 0 : lingerNanos);
        CompletableFuture<byte[]> _ = future.whenComplete((_, _) -> {
            if (abandon()) {
                client.withdraw(this);
            }
        });
        return future;
    }

    @Override
    void expire() {
        client.timeOut(this);
    }

    @Override
    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    void complete(@Nullable ByteBuffer result, @Nullable RuntimeException failure) {
        if (result != null) {
            future.complete(result.array());
        } else {
            future.completeExceptionally(failure);
        }
    }
}
