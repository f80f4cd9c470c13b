package io.leasehold.structures.internal.client.map.load;

import com.google.common.base.Preconditions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Tracks one run of a loader for one key, which other callers of this client may wait for. Thread-safe.
final class Flight {
    /// What each thread of the process is waiting for. A cycle of loads may lead through several caches and clients.
    private static final Map<Thread, Flight> AWAITED = new ConcurrentHashMap<>();

    final Key key;
    /// The token of this load's claim at the node; 0 if the load has no claim, and so cannot store its value.
    final long token;
    /// Orders the beginnings of a client's flights.
    final long sequence;
    /// Whether the loader has told the node its result itself. Only the owner uses this and the next.
    boolean isSettled;
    /// The time to live of the loaded value: 0 for the cache's own, and negative if the outcome is neither stored nor shared.
    long lifeNanos;
    private final Thread owner = Thread.currentThread();
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

    record Key(String cache, ByteBuffer bytes) {
    }

    /// @param value encoded, so that each caller gets a copy of its own; `null` if the loader has found nothing
    /// @param isShared false if it concerns only the loader's own thread
    @SuppressWarnings("ArrayRecordComponent") // No code compares outcomes.
    record Outcome(byte @Nullable [] value, @Nullable Throwable failure, boolean isShared) {
    }

    Flight(Key key, long token, long sequence) {
        this.key = key;
        this.token = token;
        this.sequence = sequence;
    }

    boolean isPrivate() {
        return isSettled || lifeNanos < 0;
    }

    boolean isOver() {
        return outcome.isDone();
    }

    boolean isOwn() {
        return owner.equals(Thread.currentThread()) && !isOver();
    }

    void end(Outcome result) {
        outcome.complete(result);
    }

    /// Returns `null` after `timeout`.
    ///
    /// @throws IllegalStateException if its loader waits for this thread
    @Nullable Outcome await(Duration timeout) throws InterruptedException {
        AWAITED.put(Thread.currentThread(), this);
        try {
            requireNoCycle();
            return outcome.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
            return null;
        } catch (ExecutionException e) {
            throw new AssertionError("an outcome holds its failure", e);
        } finally {
            AWAITED.remove(Thread.currentThread());
        }
    }

    void requireNoCycle() {
        Set<Flight> chain = new HashSet<>();
        for (Flight next = this; next != null && chain.add(next); next = AWAITED.get(next.owner)) {
            // A thread whose wait has ended meanwhile may have begun another.
            Preconditions.checkState(!next.isOwn() || chain.stream().anyMatch(Flight::isOver),
                    "a loader needs a key of cache '%s' whose load waits for that loader", key.cache);
        }
    }
}
