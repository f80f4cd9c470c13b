package io.leasehold.structures.internal.client.map.load;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.client.map.store.DirectMap;
import io.leasehold.structures.internal.client.map.store.MapStore;
import io.leasehold.structures.internal.client.map.store.UnreplicatedMap;
import io.leasehold.structures.internal.protocol.map.Counts;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.ManagedCallCodes;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.Rejections;
import io.leasehold.structures.internal.retry.TimeLimit;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Carries the loads of one handle to the partitions of its cache. Thread-safe.
///
/// A load can do without the cache, so it waits only briefly for a node, unless it is *strict*. After that, loads leave the partition alone
/// until a probe in the background has reached it.
final class CacheCalls<K, V> {
    private static final System.Logger LOG = System.getLogger(CacheCalls.class.getName());
    /// It outlasts a reconnect.
    private static final Duration WAIT = Duration.ofMillis(500);
    private static final long PROBE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    final String name;
    final Pacing pacing;
    private final Share<MapStore<K, V>> share;
    private final Map<Integer, Outage> outages = new ConcurrentHashMap<>();
    private final LongAdder fallbacks = new LongAdder();
    private final AtomicLong warnedNanos;

    /// @param probing has no permit while a probe runs
    private record Outage(LeaseException cause, Semaphore probing) {
    }

    CacheCalls(String name, Share<MapStore<K, V>> share) {
        this.name = name;
        this.share = share;
        pacing = share.get().pacing();
        warnedNanos = new AtomicLong(pacing.clock().getAsLong() - WARNING_PAUSE_NANOS);
    }

    UnreplicatedMap<K, V> store() {
        return (UnreplicatedMap<K, V>) share.get();
    }

    byte[] encode(K key) {
        return ArrayCodec.encode(store().codecs().keys(), Objects.requireNonNull(key, "key"));
    }

    long fallbacks() {
        return fallbacks.sum();
    }

    /// Counts a value that is loaded without the cache, or in spite of it.
    void noteFallback(String reason) {
        fallbacks.increment();
        long nowNanos = pacing.clock().getAsLong();
        long lastNanos = warnedNanos.get();
        boolean warns = nowNanos - lastNanos >= WARNING_PAUSE_NANOS && warnedNanos.compareAndSet(lastNanos, nowNanos);
        LOG.log(warns ? Level.WARNING : Level.DEBUG, () -> "a loader stands in for cache '" + name + "', " + fallbacks() + " times so far: "
                + reason);
    }

    /// Whether the key's partition was unreachable, and has not been reached since.
    boolean isCutOff(K key) {
        return !outages.isEmpty() && outageOf(store().partitionOf(encode(key))) != null;
    }

    private @Nullable LeaseException outageOf(int partition) {
        Outage outage = outages.get(partition);
        if (outage != null && outage.probing.tryAcquire()) {
            Threads.chore("leasehold-probe").start(() -> probe(partition, outage));
        }
        return outage == null ? null : outage.cause;
    }

    private void probe(int partition, Outage outage) {
        try {
            Counts _ = store().onPartition(partition, DirectMap::counts);
            outages.remove(partition);
        } catch (LeaseException | IllegalStateException | IllegalArgumentException e) {
            if (Rejections.isOfPolicy(e) || e instanceof IllegalArgumentException) {
                // That is no outage, and the callers have to learn of it.
                outages.remove(partition);
            } else {
                LOG.log(Level.DEBUG, "a partition of a cache is still unreachable", e);
                pacing.pause(PROBE_PAUSE_NANOS);
            }
        } finally {
            outage.probing.release();
        }
    }

    static <T extends @Nullable Object> T briefly(Supplier<T> operation) {
        return TimeLimit.cutTo(WAIT, operation);
    }

    /// Takes the failure of an operation that is not strict, and throws it if it is a refusal by the policy.
    void noteFailure(int partition, LeaseException failure) {
        if (Rejections.isOfPolicy(failure)) {
            throw failure;
        }
        if (!(failure instanceof LeaseConflictException || failure instanceof CapacityException)) {
            outages.putIfAbsent(partition, new Outage(failure, new Semaphore(1)));
        }
    }

    /// Returns a reply to each call, or throws.
    List<KeyCall.Reply> runAll(String operation, List<KeyCall> calls) {
        KeyCall.Reply[] replies = new KeyCall.Reply[calls.size()];
        byPartition(calls).forEach((partition, indices) -> run(operation, partition, calls, indices, (i, reply) -> replies[i] = reply));
        return List.of(replies);
    }

    /// Passes on a reply or a failure for each call, with its index.
    void tryAll(List<KeyCall> calls, BiConsumer<Integer, KeyCall.Reply> onReply, BiConsumer<Integer, LeaseException> onFailure) {
        Duration wait = WAIT;
        for (Map.Entry<Integer, Queue<Integer>> some : byPartition(calls).entrySet()) {
            LeaseException failure = outageOf(some.getKey());
            try {
                if (failure == null) {
                    boolean _ = TimeLimit.cutTo(wait, () -> {
                        run("get", some.getKey(), calls, some.getValue(), onReply);
                        return true;
                    });
                }
            } catch (LeaseException e) {
                noteFailure(some.getKey(), e);
                failure = e;
                // One node has several partitions.
                wait = Duration.ZERO;
            }
            for (int index : some.getValue()) {
                onFailure.accept(index, Objects.requireNonNull(failure));
            }
        }
    }

    /// Makes calls whose callers have their values whatever becomes of them.
    ///
    /// @return false if the handle or its session is closed
    boolean tell(List<KeyCall> calls) {
        try {
            tryAll(calls, (_, _) -> { }, (_, failure) -> LOG.log(Level.DEBUG, "the claim of a loader may lapse", failure));
        } catch (LeaseException | IllegalStateException | IllegalArgumentException e) {
            LOG.log(Level.DEBUG, "the claims of a loader may lapse", e);
            return !(e instanceof IllegalStateException);
        }
        return true;
    }

    private Map<Integer, Queue<Integer>> byPartition(List<KeyCall> calls) {
        return IntStream.range(0, calls.size()).boxed()
                .collect(Collectors.groupingBy(i -> store().partitionOf(calls.get(i).key()), Collectors.toCollection(ArrayDeque::new)));
    }

    /// Takes each index out of `indices` when its call has a reply.
    private void run(String operation, int partition, List<KeyCall> calls, Queue<Integer> indices,
            BiConsumer<Integer, KeyCall.Reply> onReply) {
        while (!indices.isEmpty()) {
            List<KeyCall> some = indices.stream().limit(ManagedCallCodes.BATCH_KEYS).map(calls::get).toList();
            store().onPartition(partition, map -> map.run(operation, some)).forEach(reply -> onReply.accept(indices.remove(), reply));
        }
    }
}
