package io.leasehold.structures.internal.map;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.async.HoldTimer;
import io.leasehold.structures.internal.map.feed.Event;
import io.leasehold.structures.internal.map.layout.MapRoot;
import io.leasehold.structures.internal.map.managed.ManagedCalls;
import io.leasehold.structures.internal.retry.Deadline;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One call that has missed a key of a cache. It loads the value under a claim, or waits for the client that has the claim.
public final class Load<K, V> {
    private static final System.Logger LOG = System.getLogger(Load.class.getName());
    private static final long PAUSE_MIN_NANOS = 250_000;
    private static final long PAUSE_MAX_NANOS = 50_000_000;

    private final UnreplicatedMap<K, V> cache;
    private final byte[] key;
    /// Of this call's claim, or of the one that it waits for.
    private long token;
    private volatile @Nullable Future<?> renewal;
    private volatile boolean isOver;

    public Load(UnreplicatedMap<K, V> cache, K key) {
        this.cache = cache;
        this.key = ArrayCodec.encode(cache.codecs().keys(), key);
    }

    public @Nullable V run(String name, Supplier<@Nullable V> loader) {
        Deadline deadline = MapRoot.limitOf(cache.options()).start(cache.pacing(), "get of cache '" + name + "'");
        for (int pauses = 0;; pauses++) {
            ByteBuffer results = claim(deadline);
            byte outcome = results.get();
            token = results.getLong();
            if (outcome != ManagedCalls.BUSY) {
                return outcome == ManagedCalls.GRANTED ? load(loader)
                        : outcome == ManagedCalls.PRESENT ? cache.codecs().values().decode(MemorySegment.ofBuffer(results)) : null;
            }
            if (deadline.isOver()) {
                throw deadline.conflict("another caller is still loading the key", null);
            }
            cache.pacing().backOff(pauses, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS);
        }
    }

    private ByteBuffer claim(Deadline deadline) {
        Supplier<ByteBuffer> claim = () -> call(ManagedCalls.CLAIM, Event.NONE);
        try {
            return claim.get();
        } catch (OutcomeUnknownException e) {
            // A claim whose response was lost lapses by itself.
            return Retry.after(e, deadline, (failure, _) -> failure instanceof OutcomeUnknownException, claim);
        }
    }

    private @Nullable V load(Supplier<@Nullable V> loader) {
        byte code = ManagedCalls.GIVE_UP;
        byte[] stored = Event.NONE;
        renewLater();
        try {
            V value = loader.get();
            byte[] encoded = value == null ? Event.NONE : ArrayCodec.encode(cache.codecs().values(), value);
            ManagedCalls.requireLengths(key.length, encoded.length);
            code = value == null ? ManagedCalls.FIND_NOTHING : ManagedCalls.FILL;
            stored = encoded;
            return value;
        } finally {
            isOver = true;
            Objects.requireNonNull(renewal).cancel(false);
            tell(code, stored);
        }
    }

    private void renewLater() {
        renewal = HoldTimer.after(ManagedCalls.CLAIM_NANOS / 3, () -> Threads.upkeep("leasehold-load").start(() -> {
            if (!isOver) {
                tell(ManagedCalls.RENEW, Event.NONE);
                renewLater();
            }
        }));
    }

    /// The caller has its value whatever becomes of the claim.
    private void tell(byte code, byte[] value) {
        try {
            ByteBuffer _ = call(code, value);
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "the claim of a loader may lapse", e);
        }
    }

    private ByteBuffer call(byte code, byte[] value) {
        return cache.onKey(key, map -> map.update("get", ManagedCalls.onKey(code, token, key, value)));
    }
}
