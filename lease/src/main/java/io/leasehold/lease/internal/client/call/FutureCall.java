package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.internal.client.control.CallbackQueue;
import io.leasehold.lease.internal.client.control.SessionState;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A call that completes a future. The client withdraws it when its timeout passes, or when the owner of the future completes that.
final class FutureCall extends ClientCall {
    /// Parked calls leave so many places to the other calls of their pipe.
    private static final int SPARED_CALLS = 256;

    private final CallClient client;
    private final @Nullable CallbackQueue callbacks;
    private final CompletableFuture<byte[]> future = new CompletableFuture<>();

    /// @param callbacks completes a user's future, whose dependent actions must run neither on the leader's thread nor on the timer's.
    ///     It is `null` if only the library depends on the future: the thread that ends the call then completes it.
    FutureCall(String provider, long allocation, boolean isUpdate, byte[] payload, SessionState state, CallClient client,
            @Nullable CallbackQueue callbacks) {
        super(provider, allocation, isUpdate, ByteBuffer.wrap(payload), state);
        this.client = client;
        this.callbacks = callbacks;
    }

    /// Makes the call.
    CompletableFuture<byte[]> start(long timeoutNanos) {
        return send(0, timeoutNanos, 0);
    }

    /// Makes a call that may wait at the node for long.
    CompletableFuture<byte[]> park(long timeoutNanos, long lingerNanos) {
        return send(SPARED_CALLS, timeoutNanos, Thread.currentThread().isVirtual() ? 0 : lingerNanos);
    }

    private CompletableFuture<byte[]> send(int sparedCalls, long timeoutNanos, long lingerNanos) {
        try {
            client.requireRoom(provider, sparedCalls);
        } catch (CapacityException e) {
            return CompletableFuture.failedFuture(e);
        }
        client.start(this, timeoutNanos, lingerNanos);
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
    void complete(@Nullable ByteBuffer result, @Nullable RuntimeException failure) {
        if (callbacks == null) {
            settle(result, failure);
        } else {
            callbacks.add(() -> settle(result, failure));
            callbacks.runApart();
        }
    }

    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    private void settle(@Nullable ByteBuffer result, @Nullable RuntimeException failure) {
        if (result != null) {
            future.complete(result.array());
        } else {
            future.completeExceptionally(failure);
        }
    }
}
