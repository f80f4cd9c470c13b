package io.leasehold.lease.internal.parking;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Timer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// Holds the requests that wait for a change, each under one or several keys. Whoever makes the change completes them on its own thread,
/// so nothing polls and no request has a thread. Thread-safe.
///
/// A request leaves as soon as its response is complete: by a change, at its deadline, or because the node has cancelled its call. Each
/// request is a call in flight, which the node bounds and charges to its principal.
///
/// No change is missed if the owner parks under the lock that guards the state, or looks at the state once more after it has parked.
///
/// @param <K> names what can change
/// @param <Q> what a request asks for
/// @param <R> a response
public final class ParkedRequests<K, Q, R> {
    private static final Timer DEADLINES = Threads.timer("leasehold-parked-timer");

    private final Map<K, Set<Parked<Q, R>>> byKey = new HashMap<>();
    private volatile boolean isEmpty = true;

    /// A request that waits.
    ///
    /// @param response its `complete` returns false if the request has left meanwhile, so that a grant can go to the next one
    public record Parked<Q, R>(Q request, CompletableFuture<R> response) {
    }

    /// Parks a request, and returns its response.
    ///
    /// @param late the response once `waitNanos` have passed
    public CompletableFuture<R> park(Q request, List<K> keys, long waitNanos, R late) {
        CompletableFuture<R> response = new CompletableFuture<>();
        Parked<Q, R> parked = new Parked<>(request, response);
        Future<?> deadline = DEADLINES.after(waitNanos, () -> response.complete(late));
        add(parked, keys);
        CompletableFuture<R> _ = response.whenComplete((_, _) -> {
            deadline.cancel(false);
            remove(parked, keys);
        });
        return response;
    }

    private synchronized void add(Parked<Q, R> parked, List<K> keys) {
        keys.forEach(key -> byKey.computeIfAbsent(key, _ -> new LinkedHashSet<>()).add(parked));
        isEmpty = byKey.isEmpty();
    }

    private synchronized void remove(Parked<Q, R> parked, List<K> keys) {
        keys.forEach(key -> byKey.computeIfPresent(key, (_, all) -> all.remove(parked) && all.isEmpty() ? null : all));
        isEmpty = byKey.isEmpty();
    }

    /// It takes no lock, so each write may ask.
    public boolean isEmpty() {
        return isEmpty;
    }

    /// The requests that wait under a key now, the oldest first.
    public List<Parked<Q, R>> under(K key) {
        if (isEmpty) {
            return List.of();
        }
        synchronized (this) {
            return List.copyOf(byKey.getOrDefault(key, Set.of()));
        }
    }
}
