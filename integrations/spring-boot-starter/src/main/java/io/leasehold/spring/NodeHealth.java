package io.leasehold.spring;

import io.leasehold.integration.internal.FailSafeCache;
import io.leasehold.integration.internal.FailSafeCaches;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.structures.CacheStats;
import io.leasehold.structures.EmbeddedMember;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteCache;
import io.leasehold.structures.StructureInfo;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Probes the nodes, and reports each cache that is currently unavailable to the application. Thread-safe.
final class NodeHealth {
    private final Leasehold client;
    private final FailSafeCaches caches;
    private final Duration timeout;
    private final Executor background;
    /// A probe may wait for its nodes much longer than a check does, so checks share it.
    private CompletableFuture<?> probe = CompletableFuture.completedFuture(true);

    NodeHealth(Leasehold client, FailSafeCaches caches, Duration timeout, Executor background) {
        this.client = client;
        this.caches = caches;
        this.timeout = timeout;
        this.background = background;
    }

    private synchronized CompletableFuture<?> probe() {
        if (probe.isDone()) {
            probe = CompletableFuture.runAsync(this::ask, background);
        }
        return probe;
    }

    private void ask() {
        // Connecting fails for wrong credentials.
        Object _ = client.session();
        try {
            Optional<StructureInfo> _ = client.describe("health");
        } catch (AccessDeniedException _) {
            // A node has responded, and the principal needs no right to that name.
        }
    }

    /// Maps the nodes, an embedded member, or each unavailable cache, to a description of the failure. The map is empty if all is well.
    Map<String, String> troubles() {
        Map<String, String> troubles = new TreeMap<>();
        try {
            Object _ = probe().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            troubles.put("nodes", String.valueOf(e.getCause()));
        } catch (TimeoutException _) {
            troubles.put("nodes", "no response within " + timeout.toMillis() + " ms");
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            troubles.put("nodes", "the check was interrupted");
            return troubles;
        }
        for (FailSafeCache cache : caches.all()) {
            if (troubles.isEmpty()) {
                CacheStats _ = cache.read(RemoteCache::stats);
            }
            cache.trouble().ifPresent(trouble -> troubles.put("cache " + cache.name, trouble));
        }
        client.member().map(EmbeddedMember::obstacles).filter(obstacles -> !obstacles.isEmpty())
                .ifPresent(obstacles -> troubles.put("member", String.join("; ", obstacles)));
        return troubles;
    }
}
