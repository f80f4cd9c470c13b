package io.leasehold.replication;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// The names that the leader of the catalogue is about to give to replicated structures. Thread-safe.
///
/// The leader notes a name here before it looks for an unreplicated structure of that name, and a client that has created such a structure
/// looks the name up afterwards. So at least one of the two learns of the other.
final class PendingNames {
    /// It has an entry only while a request is being served.
    private final Map<String, CompletableFuture<?>> creations = new ConcurrentHashMap<>();

    /// Keeps `name` pending until the result of `creation` is complete.
    <T> CompletableFuture<T> during(String name, Supplier<CompletableFuture<T>> creation) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        CompletableFuture<?> all = creations.merge(name, ended, CompletableFuture::allOf);
        CompletableFuture<?> _ = all.thenRun(() -> creations.remove(name, all));
        return CompletableFuture.completedFuture(name).thenCompose(_ -> creation.get()).whenComplete((_, _) -> ended.complete(null));
    }

    /// Begins `lookup` when the creations of `name` that have begun so far have ended.
    <T> CompletableFuture<T> after(String name, Supplier<CompletableFuture<T>> lookup, Executor executor) {
        CompletableFuture<?> pending = creations.get(name);
        return pending == null ? lookup.get() : pending.thenComposeAsync(_ -> lookup.get(), executor);
    }
}
