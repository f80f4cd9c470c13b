package io.leasehold.structures.internal.client.map.events;

import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Lets the subscriptions that have come equally far in one partition share a parked read. Those that keep up thus cost one call and one
/// message for each page, however many they are. Thread-safe.
public final class SharedReads {
    private final Map<Position, Read> byPosition = new HashMap<>();

    private static final class Read {
        @SuppressWarnings("UndefinedEquals") // Futures are equal by identity, which tells the readers apart.
        final Set<CompletableFuture<Optional<EventPage>>> readers = new LinkedHashSet<>();
        /// Completes when the last reader has left.
        final CompletableFuture<Boolean> left = new CompletableFuture<>();
    }

    /// As [EventSource#parkRead], except that a failure shows as no page. It runs `parking` unless there is a read to share.
    public CompletableFuture<Optional<EventPage>> join(Position after, Supplier<CompletableFuture<Optional<EventPage>>> parking) {
        CompletableFuture<Optional<EventPage>> own = new CompletableFuture<>();
        Read read;
        boolean isFirst;
        synchronized (this) {
            read = byPosition.computeIfAbsent(after, _ -> new Read());
            isFirst = read.readers.isEmpty();
            read.readers.add(own);
        }
        CompletableFuture<?> _ = own.whenComplete((_, _) -> leave(after, read, own));
        if (isFirst) {
            CompletableFuture<Optional<EventPage>> call = tryPark(parking);
            CompletableFuture<?> _ = read.left.thenRun(() -> call.cancel(false));
            CompletableFuture<?> _ = call.exceptionally(_ -> Optional.empty()).thenAccept(page -> end(after, read, page));
        }
        return own;
    }

    private static CompletableFuture<Optional<EventPage>> tryPark(Supplier<CompletableFuture<Optional<EventPage>>> parking) {
        try {
            return parking.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @SuppressWarnings("UndefinedEquals") // Futures are equal by identity, and that is the intended test.
    private void leave(Position after, Read read, CompletableFuture<Optional<EventPage>> reader) {
        boolean isLast;
        synchronized (this) {
            isLast = read.readers.remove(reader) && read.readers.isEmpty() && byPosition.remove(after, read);
        }
        if (isLast) {
            read.left.complete(true);
        }
    }

    private void end(Position after, Read read, Optional<EventPage> page) {
        List<CompletableFuture<Optional<EventPage>>> readers;
        synchronized (this) {
            byPosition.remove(after, read);
            readers = List.copyOf(read.readers);
        }
        readers.forEach(reader -> reader.complete(page));
    }
}
