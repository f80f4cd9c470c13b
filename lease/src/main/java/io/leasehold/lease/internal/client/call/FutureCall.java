package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.internal.client.control.CallbackQueue;
import io.leasehold.lease.internal.client.control.SessionState;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A call that completes a future.
final class FutureCall extends ClientCall {

    private final CallClient client;
    private final CallbackQueue callbacks;
    private final CompletableFuture<byte[]> future = new CompletableFuture<>();

    FutureCall(String provider, long allocation, boolean isUpdate, byte[] payload, SessionState state, CallClient client,
            CallbackQueue callbacks) {
        super(provider, allocation, isUpdate, ByteBuffer.wrap(payload), state);
        this.client = client;
        this.callbacks = callbacks;
    }

    /// Makes the call. The client withdraws it when the timeout passes, or when the owner of the future completes that.
    CompletableFuture<byte[]> start(long timeoutNanos) {
        try {
            client.requireRoom(provider, 0);
        } catch (CapacityException e) {
            return CompletableFuture.failedFuture(e);
        }
        client.start(this, timeoutNanos, 0);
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

    /// The caller's dependent actions must run neither on the leader's thread nor on the timer's.
    @Override
    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    void complete(@Nullable ByteBuffer result, @Nullable RuntimeException failure) {
        callbacks.add(() -> {
            if (result != null) {
                future.complete(result.array());
            } else {
                future.completeExceptionally(failure);
            }
        });
        callbacks.runApart();
    }
}
