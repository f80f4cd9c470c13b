package io.leasehold.replication;

import com.google.common.cache.CacheBuilder;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// The names that the leader of the catalogue is about to give to replicated structures. Thread-safe.
///
/// The leader notes a name here before it looks for an unreplicated structure of that name, and a client that has created such a structure
/// looks the name up afterwards. So at least one of the two learns of the other. If the leader cannot look everywhere, it gives the
/// client a *pass* to look in its place, and that lookup voids the pass.
final class PendingNames {
    /// A creator whose pass is forgotten gets another.
    private static final int PASSES_MAX = 4096;

    private final Map<String, Pass> passes = CacheBuilder.newBuilder().maximumSize(PASSES_MAX).<String, Pass>build().asMap();
    /// It has an entry only while a request is being served.
    private final Map<String, CompletableFuture<?>> creations = new ConcurrentHashMap<>();

    /// Another leader may serve the lookup in another term.
    private record Pass(long number, long term) {
    }

    /// The pass of `name`, which its creators share.
    long passOf(String name, long term, RandomGenerator random) {
        return Objects.requireNonNull(passes.compute(name,
                (_, last) -> last != null && last.term == term ? last : new Pass(random.nextLong(1, Long.MAX_VALUE), term))).number;
    }

    /// Whether a pass still counts. The name must be [pending][#during].
    boolean honours(String name, long pass, long term) {
        return new Pass(pass, term).equals(passes.get(name));
    }

    /// It must come before the lookup's [#after].
    void voidPass(String name) {
        passes.remove(name);
    }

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
