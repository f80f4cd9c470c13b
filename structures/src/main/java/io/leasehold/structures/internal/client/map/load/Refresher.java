package io.leasehold.structures.internal.client.map.load;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.ManagedCallCodes;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Loads entries again in the background when they are read after some time. Thread-safe.
///
/// Only the node knows the age of an entry. So a handle asks it when it first finds a key, and then not before the entry can be due.
final class Refresher<K, V> {
    private static final System.Logger LOG = System.getLogger(Refresher.class.getName());
    private static final int KEYS_MAX = 1 << 16;
    /// Bounds the refreshes that run at once. A refresh that is skipped at this bound is left to a later read.
    private static final int RUNNING_MAX = 1024;
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final Hasher64 HASHER = Hashing.xxh3_64();

    private final CacheCalls<K, V> calls;
    private final long afterNanos;
    /// When to ask about a key next, by its hash.
    private final Cache<Long, Long> dueNanos = Caffeine.newBuilder().maximumSize(KEYS_MAX).executor(Runnable::run).build();
    private final Semaphore running = new Semaphore(RUNNING_MAX);

    Refresher(CacheCalls<K, V> calls, long afterNanos) {
        this.calls = calls;
        this.afterNanos = afterNanos;
    }

    void noteHit(K key, Supplier<Load<K, V>> load) {
        byte[] bytes = calls.encode(key);
        long hash = HASHER.hashBytesToLong(bytes);
        Long due = dueNanos.getIfPresent(hash);
        if ((due == null || calls.pacing.clock().getAsLong() - due >= 0) && running.tryAcquire()) {
            postpone(hash, Math.min(afterNanos, RETRY_NANOS));
            // Most checks find the entry young, and never start this thread.
            Threads.Starter loader = Threads.loader("leasehold-refresh");
            Threads.task("leasehold-refresh").start(() -> check(bytes, hash, load, loader));
        }
    }

    private void postpone(long hash, long nanos) {
        dueNanos.put(hash, calls.pacing.clock().getAsLong() + nanos);
    }

    private void check(byte[] bytes, long hash, Supplier<Load<K, V>> load, Threads.Starter loader) {
        boolean isLoading = false;
        try {
            KeyCall.Reply reply = ask(bytes, hash);
            if (reply != null && reply.outcome() == ManagedCallCodes.PRESENT) {
                postpone(hash, reply.number());
            } else if (reply != null && reply.outcome() == ManagedCallCodes.GRANTED) {
                loader.start(() -> reload(bytes, hash, load, reply.number()));
                isLoading = true;
            }
        } catch (RuntimeException e) {
            warn(e);
        } finally {
            if (!isLoading) {
                running.release();
            }
        }
    }

    private KeyCall.@Nullable Reply ask(byte[] bytes, long hash) {
        List<KeyCall.Reply> replies = new ArrayList<>();
        try {
            calls.tryAll(List.of(new KeyCall(ManagedCallCodes.REFRESH, afterNanos, bytes)), (_, reply) -> replies.add(reply),
                    (_, _) -> { });
        } catch (AccessDeniedException _) {
            // A reader leaves it to the writers.
            postpone(hash, afterNanos);
        }
        return replies.isEmpty() ? null : replies.getFirst();
    }

    private void reload(byte[] bytes, long hash, Supplier<Load<K, V>> load, long token) {
        try {
            // The caller may have changed its own key since.
            K key = ArrayCodec.decode(calls.store().codecs().keys(), bytes);
            if (!load.get().runClaimed(key, token)) {
                Change<V> _ = calls.store().run("refresh", key, Change.delete(calls.store().codecs().values()));
            }
            postpone(hash, afterNanos);
        } catch (RuntimeException e) {
            warn(e);
        } finally {
            running.release();
        }
    }

    private void warn(RuntimeException failure) {
        LOG.log(Level.WARNING, "an entry of cache '" + calls.name + "' keeps its value, because its refresh has failed", failure);
    }
}
