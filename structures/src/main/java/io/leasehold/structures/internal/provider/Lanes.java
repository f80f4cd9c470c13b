package io.leasehold.structures.internal.provider;

import io.leasehold.structures.internal.handle.StructureCalls;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// The last update of each lane of a service, with its response. Thread-safe.
final class Lanes {
    private static final byte[] IN_DOUBT = {StructureCalls.IN_DOUBT};

    private final AtomicLong keptBytes;
    private final Map<Integer, Last> lanes = new HashMap<>();
    private boolean isClosed;

    private record Last(long sequence, CompletableFuture<byte[]> response) {
    }

    /// Creates lanes that count the bytes of their responses in `keptBytes`.
    Lanes(AtomicLong keptBytes) {
        this.keptBytes = keptBytes;
    }

    /// Starts `update` unless the lane has seen `sequence`, and returns its response. Cancelling that does not stop the update, since the
    /// client may ask for it again.
    synchronized CompletableFuture<byte[]> once(int lane, long sequence, Supplier<CompletableFuture<byte[]>> update) {
        Last last = lanes.get(lane);
        if (isClosed || (last != null && sequence < last.sequence)) {
            return CompletableFuture.completedFuture(IN_DOUBT);
        }
        if (last == null || sequence > last.sequence) {
            if (last != null) {
                forget(last);
            }
            last = new Last(sequence, update.get().exceptionally(_ -> IN_DOUBT).thenApply(response -> {
                keptBytes.addAndGet(response.length);
                return response;
            }));
            lanes.put(lane, last);
        }
        return last.response.copy();
    }

    // The action cannot fail, so nothing reads the stage that it returns.
    @SuppressWarnings("FutureReturnValueIgnored")
    private void forget(Last last) {
        last.response.thenAccept(response -> keptBytes.addAndGet(-response.length));
    }

    synchronized void close() {
        isClosed = true;
        lanes.values().forEach(this::forget);
        lanes.clear();
    }
}
