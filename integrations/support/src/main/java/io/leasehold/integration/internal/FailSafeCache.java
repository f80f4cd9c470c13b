package io.leasehold.integration.internal;

import com.google.common.base.Preconditions;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.CacheBuilder;
import io.leasehold.structures.CacheStats;
import io.leasehold.structures.RemoteCache;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A cache that an application can do without. Thread-safe.
///
/// After a failure its callers get misses at once, and it notes the keys that they change. A thread in the background reaches the nodes
/// again, and removes those keys before anybody in this process reads.
public final class FailSafeCache implements AutoCloseable {
    /// The key that is removed before all others.
    public static final String FIRST_KEY = "";

    private static final System.Logger LOG = System.getLogger(FailSafeCache.class.getName());
    /// With more unconfirmed keys the cache is cleared.
    private static final int KEYS_MAX = 10_000;
    /// After so long an outage it is cleared too, since another process may have ended with unconfirmed keys.
    private static final long LONG_OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

    public final String name;
    public final Warnings warnings;

    private final Warnings outages;
    private final Supplier<CacheBuilder<String, byte[]>> builder;
    private final Duration timeout;
    private final LongSupplier clock;
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private final long firstDeadline;
    private volatile @Nullable Handles handles;
    private volatile State state = State.OPENING;
    private volatile @Nullable RuntimeException failure;
    // The monitor guards these, and each change of the state.
    private Set<String> unconfirmed = new HashSet<>();
    private boolean mustClear;
    private boolean isRecovering;
    private long failedNanos;

    private enum State {
        OPENING, DOWN,
        /// Changes reach the nodes again, so that the unconfirmed keys come to an end.
        CATCHING_UP,
        UP, CLOSED
    }

    /// @param patient waits for the loaders of others as long as a cache does by default
    private record Handles(RemoteCache<String, byte[]> quick, RemoteCache<String, byte[]> patient) {
    }

    /// Opens the cache in the background.
    public FailSafeCache(String name, Supplier<CacheBuilder<String, byte[]>> builder, Duration timeout, LongSupplier clock) {
        this.name = name;
        this.builder = builder;
        this.timeout = timeout;
        this.clock = clock;
        warnings = new Warnings("cache '" + name + "'", clock);
        outages = new Warnings("cache '" + name + "'", clock);
        // A JVM that is starting needs longer.
        firstDeadline = clock.getAsLong() + 3 * timeout.toNanos();
        startRecovery();
    }

    private State state() {
        if (state == State.OPENING) {
            boolean _ = Uninterruptibles.awaitUninterruptibly(firstAttempt, firstDeadline - clock.getAsLong(), TimeUnit.NANOSECONDS);
        }
        return state;
    }

    /// Why callers do without the cache, if they do.
    public Optional<String> trouble() {
        RuntimeException cause = failure;
        return state() == State.UP ? Optional.empty() : Optional.of(cause == null ? "no node has responded yet" : cause.toString());
    }

    /// Returns the result, or `null` if the cache is unavailable. The operation may store only what is right at any later time.
    public <T> @Nullable T read(Function<RemoteCache<String, byte[]>, @Nullable T> operation) {
        try {
            return state() == State.UP ? operation.apply(Objects.requireNonNull(handles).quick) : null;
        } catch (LeaseException | IllegalStateException e) {
            if (!Thread.currentThread().isInterrupted()) {
                fail(e);
            }
            return null;
        }
    }

    /// The handle for reads with a loader, or `null` if the cache is unavailable.
    public @Nullable RemoteCache<String, byte[]> loading() {
        return state() == State.UP ? Objects.requireNonNull(handles).patient : null;
    }

    /// Runs an operation that replaces or removes entries, and returns whether the nodes have confirmed it. If not, the entries go later.
    ///
    /// @param keys `null` for all
    public boolean change(@Nullable Collection<String> keys, Consumer<RemoteCache<String, byte[]>> operation) {
        while (true) {
            State seen = state();
            RuntimeException cause = null;
            if (seen == State.UP || seen == State.CATCHING_UP) {
                try {
                    operation.accept(Objects.requireNonNull(handles).quick);
                    return true;
                } catch (RuntimeException e) {
                    cause = e;
                }
            }
            synchronized (this) {
                if (cause != null) {
                    fail(cause);
                }
                if (state != State.UP && state != State.CATCHING_UP) {
                    note(keys);
                    return false;
                }
            }
        }
    }

    private synchronized void note(@Nullable Collection<String> keys) {
        if (keys == null || mustClear || unconfirmed.size() + keys.size() > KEYS_MAX) {
            mustClear = true;
            unconfirmed.clear();
        } else {
            unconfirmed.addAll(keys);
        }
    }

    private synchronized void fail(RuntimeException cause) {
        if (state == State.CLOSED) {
            return;
        }
        if (state == State.UP || state == State.OPENING) {
            failedNanos = clock.getAsLong();
        }
        failure = cause;
        state = State.DOWN;
        firstAttempt.countDown();
        outages.warn("is unavailable, and the application goes on without it", cause);
        startRecovery();
    }

    /// A platform thread, since the application may keep all virtual ones busy.
    private synchronized void startRecovery() {
        if (!isRecovering) {
            isRecovering = true;
            Thread.ofPlatform().daemon().name("leasehold-cache-recovery").inheritInheritableThreadLocals(false).start(this::recover);
        }
    }

    private void recover() {
        while (state != State.CLOSED) {
            try {
                if (catchUp()) {
                    return;
                }
            } catch (RuntimeException e) {
                fail(e);
                Uninterruptibles.sleepUninterruptibly(RETRY_PAUSE);
            }
        }
    }

    private boolean catchUp() {
        RemoteCache<String, byte[]> cache = opened().quick;
        CacheStats _ = cache.stats();
        Set<String> keys;
        boolean clears;
        synchronized (this) {
            if (state == State.CLOSED) {
                return true;
            }
            clears = mustClear || (state == State.DOWN && clock.getAsLong() - failedNanos > LONG_OUTAGE_NANOS);
            keys = unconfirmed;
            unconfirmed = new HashSet<>();
            mustClear = false;
            state = clears || !keys.isEmpty() ? State.CATCHING_UP : State.UP;
        }
        try {
            remove(cache, clears ? null : keys);
        } catch (RuntimeException e) {
            note(clears ? null : keys);
            throw e;
        }
        synchronized (this) {
            if (state == State.DOWN) {
                return false;
            }
            state = state == State.CLOSED ? State.CLOSED : State.UP;
            isRecovering = false;
        }
        firstAttempt.countDown();
        LOG.log(failure == null ? Level.DEBUG : Level.INFO, () -> "cache '" + name + "' is available");
        return true;
    }

    private Handles opened() {
        Handles both = handles;
        if (both == null) {
            RemoteCache<String, byte[]> patient = builder.get().open();
            try {
                both = new Handles(builder.get().timeout(timeout).open(), patient);
            } catch (RuntimeException e) {
                patient.close();
                throw e;
            }
            handles = both;
        }
        return both;
    }

    private static void remove(RemoteCache<String, byte[]> cache, @Nullable Set<String> keys) {
        if (keys == null || !keys.isEmpty()) {
            boolean _ = cache.remove(FIRST_KEY);
            if (keys == null) {
                cache.clear();
            } else {
                long _ = cache.asMap().removeAll(keys);
            }
        }
    }

    /// Makes a last attempt to remove the unconfirmed keys.
    @Override
    public void close() {
        Set<String> keys;
        synchronized (this) {
            // The keys of a recovery that is under way are not at hand.
            keys = mustClear || state == State.CATCHING_UP ? null : Set.copyOf(unconfirmed);
            unconfirmed.clear();
            mustClear = false;
            state = State.CLOSED;
        }
        Handles both = handles;
        try {
            if (keys == null || !keys.isEmpty()) {
                Preconditions.checkState(both != null, "no node has responded");
                remove(Objects.requireNonNull(both).quick, keys);
            }
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(Level.ERROR, "cache '" + name + "' may keep entries that this process has evicted; destroy the cache: " + e);
        } finally {
            if (both != null) {
                both.quick.close();
                both.patient.close();
            }
        }
    }
}
