package io.leasehold.lease.internal.client.control;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;

/// Asks a few nodes at once, so that a silent one delays nobody who can do without it.
public final class ParallelQuery {
    private ParallelQuery() {
    }

    /// Returns the responses in the order of `nodes`, when all questions have ended, or `grace` after the responses have sufficed. It keeps
    /// the interrupt status.
    ///
    /// @param ask ends by itself, with nothing if the node does not respond
    public static <K, V> Map<K, V> of(Collection<K> nodes, Function<K, Optional<V>> ask, Predicate<Collection<V>> suffice,
            Duration grace) {
        Map<K, V> responses = new ConcurrentHashMap<>();
        AtomicInteger open = new AtomicInteger(nodes.size());
        CountDownLatch enough = new CountDownLatch(nodes.isEmpty() ? 0 : 1);
        CountDownLatch all = new CountDownLatch(nodes.size());
        for (K node : nodes) {
            // The application may keep all carriers of virtual threads busy.
            Threads.daemon("leasehold-canvass").start(() -> {
                try {
                    ask.apply(node).ifPresent(response -> responses.put(node, response));
                } finally {
                    all.countDown();
                    if (open.decrementAndGet() == 0 || suffice.test(Map.copyOf(responses).values())) {
                        enough.countDown();
                    }
                }
            });
        }
        Uninterruptibles.awaitUninterruptibly(enough);
        boolean _ = Uninterruptibles.awaitUninterruptibly(all, grace);
        Map<K, V> ordered = new LinkedHashMap<>();
        nodes.forEach(node -> Optional.ofNullable(responses.get(node)).ifPresent(response -> ordered.put(node, response)));
        return ordered;
    }
}
