package io.leasehold.examples.s3.store;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.CapacityException;
import io.leasehold.structures.RemoteHashMap;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Memory that is kept for deletions. A deletion rewrites a leaf, so a store that uploads had filled to the last byte would stay full.
final class Reserve {
    private static final int PIECES = 16;
    /// This key is present while all pieces are.
    private static final int COMPLETE = PIECES;
    private static final byte[] PIECE = new byte[Chunks.CHUNK_BYTES];
    private static final long PAUSE_MIN_MILLIS = 50;
    private static final long PAUSE_MAX_MILLIS = 1600;

    private final RemoteHashMap<Integer, byte[]> map;

    Reserve(RemoteHashMap<Integer, byte[]> map) {
        this.map = map;
    }

    /// Restores the reserve before anything new is stored.
    ///
    /// @throws CapacityException if there is no room for it
    void require() {
        if (!map.containsKey(COMPLETE)) {
            IntStream.range(0, PIECES).filter(piece -> !map.containsKey(piece)).forEach(piece -> map.putIfAbsent(piece, PIECE));
            map.set(COMPLETE, new byte[0]);
        }
    }

    /// Runs an idempotent step of a deletion, and again without the reserve if the store is full.
    <T> T spend(Supplier<T> step) {
        try {
            return step.get();
        } catch (CapacityException _) {
            map.removeAll(IntStream.rangeClosed(0, COMPLETE).boxed().toList());
        }
        // The room comes late: a node waits for the leases on it to end, and a leader hears of its followers' room twice a second.
        for (long pauseMillis = PAUSE_MIN_MILLIS; pauseMillis <= PAUSE_MAX_MILLIS; pauseMillis *= 2) {
            try {
                return step.get();
            } catch (CapacityException _) {
                Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(pauseMillis));
            }
        }
        return step.get();
    }
}
