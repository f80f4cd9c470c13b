package io.leasehold.integration.internal;

import com.google.common.base.Preconditions;
import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.CacheBuilder;
import io.leasehold.structures.CacheStats;
import io.leasehold.structures.RemoteCache;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Wraps a remote cache, so that the application keeps running while the cache is unavailable. Thread-safe.
///
/// After a failure, reads miss at once, and this class records the keys that callers change. A background thread reaches the nodes again,
/// and removes those keys before this process resumes reading. Outages are tracked for each *part*. A part is a partition, or the whole
/// cache if the cache is not open yet or its keys depend on each other.
public final class FailSafeCache implements AutoCloseable {
    /// In an undivided cache, the key that is removed before all others.
    public static final String FIRST_KEY = "";

    private static final System.Logger LOG = System.getLogger(FailSafeCache.class.getName());
    private static final int WHOLE = -1;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
    /// The search for a key that probes a given partition tries up to so many candidates for each partition of the cache.
    private static final int PROBES_PER_PARTITION = 64;

    public final String name;
    public final Warnings warnings;

    private final Warnings failures;
    private final Supplier<CacheBuilder<String, byte[]>> builder;
    private final boolean isDivided;
    private final Duration timeout;
    private final LongSupplier clock;
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private final long firstDeadline;
    private volatile @Nullable Handles handles;
    // The monitor guards each change of these.
    private final Map<Integer, Outage> outages = new ConcurrentHashMap<>(Map.of(WHOLE, new Outage()));
    private boolean mustProbeAll;
    private boolean isRecovering;
    private boolean isClosed;

    /// @param patient waits for the loaders of others as long as a cache does by default
    private record Handles(RemoteCache<String, byte[]> quick, RemoteCache<String, byte[]> patient) {
        void close() {
            quick.close();
            patient.close();
        }
    }

    /// Opens the cache in the background.
    ///
    /// @param isDivided whether each partition has outages of its own
    public FailSafeCache(String name, Supplier<CacheBuilder<String, byte[]>> builder, boolean isDivided, Duration timeout,
            LongSupplier clock) {
        this.name = name;
        this.builder = builder;
        this.isDivided = isDivided;
        this.timeout = timeout;
        this.clock = clock;
        warnings = new Warnings("cache '" + name + "'", clock);
        failures = new Warnings("cache '" + name + "'", clock);
        // A JVM that is starting needs longer.
        firstDeadline = clock.getAsLong() + 3 * timeout.toNanos();
        startRecovery();
    }

    private RemoteCache<String, byte[]> quick() {
        return Objects.requireNonNull(handles).quick;
    }

    private boolean isAllUp() {
        if (firstAttempt.getCount() > 0) {
            boolean _ = Uninterruptibles.awaitUninterruptibly(firstAttempt, firstDeadline - clock.getAsLong(), TimeUnit.NANOSECONDS);
        }
        return outages.isEmpty();
    }

    private boolean isUp(String key) {
        // The outages of the partitions begin before that of the whole ends.
        return isAllUp() || (!outages.containsKey(WHOLE) && !outages.containsKey(partOf(key)));
    }

    private int partOf(String key) {
        try {
            return !isDivided || outages.containsKey(WHOLE) ? WHOLE : quick().partitionOf(key);
        } catch (IllegalStateException _) {
            // The client has closed.
            return WHOLE;
        }
    }

    /// Why callers do without some of the cache, if they do.
    public Optional<String> trouble() {
        if (isAllUp()) {
            return Optional.empty();
        }
        synchronized (this) {
            return outages.entrySet().stream().findAny().map(one -> (one.getKey() == WHOLE ? "" : outages.size() + " partitions: ")
                    + one.getValue().reason());
        }
    }

    /// Returns the result, or `null` if the key is unavailable. The operation may store only what is right at any later time.
    public <T> @Nullable T read(String key, Function<RemoteCache<String, byte[]>, @Nullable T> operation) {
        try {
            return isUp(key) ? operation.apply(quick()) : null;
        } catch (LeaseException | IllegalStateException e) {
            if (!Thread.currentThread().isInterrupted()) {
                failAt(key, e, Set.of());
            }
            return null;
        }
    }

    /// As [#read(String, Function)], for an operation that may need any part.
    public <T> @Nullable T read(Function<RemoteCache<String, byte[]>, @Nullable T> operation) {
        if (!isDivided) {
            return read(FIRST_KEY, operation);
        }
        try {
            return isAllUp() ? operation.apply(quick()) : null;
        } catch (LeaseException | IllegalStateException _) {
            inParallel(partitions(), part -> tryProbe(quick(), part));
            return null;
        }
    }

    /// The handle for reads with a loader, or `null` if the key is unavailable.
    public @Nullable RemoteCache<String, byte[]> loading(String key) {
        return isUp(key) ? Objects.requireNonNull(handles).patient : null;
    }

    /// Runs an operation that replaces or removes entries, and returns whether the nodes have confirmed it. If not, the entries go later.
    ///
    /// @param keys `null` for all; of a divided cache it takes one key
    public boolean change(@Nullable Collection<String> keys, Consumer<RemoteCache<String, byte[]>> operation) {
        String key = isDivided ? Iterables.getOnlyElement(Objects.requireNonNull(keys)) : FIRST_KEY;
        if (!isAllUp() && tryNote(() -> partOf(key), keys)) {
            return false;
        }
        try {
            operation.accept(quick());
            return true;
        } catch (RuntimeException e) {
            failAt(key, e, keys);
            return false;
        }
    }

    /// Removes all entries that it can reach, and the others later.
    public void clear() {
        if (!isDivided) {
            change(null, RemoteCache::clear);
            return;
        }
        try {
            if (isAllUp()) {
                quick().clear();
                return;
            }
        } catch (RuntimeException e) {
            LOG.log(Level.DEBUG, "the partitions are cleared one by one", e);
        }
        if (!tryNote(() -> WHOLE, null)) {
            inParallel(partitions(), this::clear);
        }
    }

    private void clear(int part) {
        try {
            if (!tryNote(() -> part, null)) {
                remove(quick(), part, new Outage.Debt(null));
            }
        } catch (RuntimeException e) {
            fail(part, e, null);
        }
    }

    private List<Integer> partitions() {
        try {
            return IntStream.range(0, quick().partitions()).boxed().toList();
        } catch (IllegalStateException _) {
            return List.of(WHOLE);
        }
    }

    /// Notes the keys if their part is down.
    private synchronized boolean tryNote(IntSupplier part, @Nullable Collection<String> keys) {
        Outage outage = outages.get(part.getAsInt());
        boolean isDown = outage != null && !outage.isCatchingUp();
        if (isDown) {
            Objects.requireNonNull(outage).note(keys);
        }
        return isDown;
    }

    /// Records an outage of the key's part, and has all partitions probed. A node has several partitions, and callers should not have to
    /// time out on each.
    private synchronized void failAt(String key, RuntimeException cause, @Nullable Collection<String> keys) {
        mustProbeAll |= !outages.containsKey(partOf(key));
        fail(partOf(key), cause, keys);
    }

    private synchronized void fail(int part, RuntimeException cause, @Nullable Collection<String> keys) {
        Outage outage = outages.computeIfAbsent(part, _ -> new Outage());
        outage.fail(cause, clock.getAsLong());
        if (keys == null || !keys.isEmpty()) {
            outage.note(keys);
        }
        if (!isClosed) {
            failures.warn((part == WHOLE ? "is" : "has a partition that is") + " unavailable, and the application goes on without it",
                    cause);
            startRecovery();
        }
    }

    /// A platform thread, since the application may keep all virtual ones busy.
    private synchronized void startRecovery() {
        if (!isRecovering) {
            isRecovering = true;
            Thread.ofPlatform().daemon().name("leasehold-cache-recovery").inheritInheritableThreadLocals(false).start(this::recover);
        }
    }

    private void recover() {
        do {
            try {
                RemoteCache<String, byte[]> cache = opened().quick;
                inParallel(takeWork(cache), part -> catchUp(cache, part));
            } catch (RuntimeException e) {
                fail(WHOLE, e, Set.of());
            }
            firstAttempt.countDown();
            if (!outages.isEmpty()) {
                Uninterruptibles.sleepUninterruptibly(RETRY_PAUSE);
            }
        } while (goesOnRecovering());
    }

    private synchronized boolean goesOnRecovering() {
        isRecovering = !isClosed && !outages.isEmpty();
        return isRecovering;
    }

    /// Returns the parts to look at. The outage of a divided cache becomes one of each partition.
    private synchronized List<Integer> takeWork(RemoteCache<String, byte[]> cache) {
        Outage whole = outages.get(WHOLE);
        if (isDivided && whole != null && !isClosed) {
            for (int part : IntStream.range(0, cache.partitions()).toArray()) {
                outages.putIfAbsent(part, whole.of(key -> cache.partitionOf(key) == part));
            }
            outages.remove(WHOLE);
        }
        Set<Integer> parts = new TreeSet<>(outages.keySet());
        if (isDivided && mustProbeAll) {
            parts.addAll(partitions());
        }
        mustProbeAll = false;
        return isClosed ? List.of() : List.copyOf(parts);
    }

    private static void inParallel(List<Integer> parts, IntConsumer step) {
        List<Thread> others = parts.stream().skip(1).map(part -> Thread.ofPlatform().daemon().start(() -> step.accept(part))).toList();
        parts.stream().limit(1).forEach(step::accept);
        others.forEach(Uninterruptibles::joinUninterruptibly);
    }

    private boolean tryProbe(RemoteCache<String, byte[]> cache, int part) {
        try {
            if (part == WHOLE) {
                CacheStats _ = cache.stats();
            } else {
                boolean _ = cache.asMap().containsKey(IntStream.range(0, PROBES_PER_PARTITION * cache.partitions())
                        .mapToObj(Integer::toString).filter(key -> cache.partitionOf(key) == part).findFirst().orElse(FIRST_KEY));
            }
            return true;
        } catch (RuntimeException e) {
            fail(part, e, Set.of());
            return false;
        }
    }

    private void catchUp(RemoteCache<String, byte[]> cache, int part) {
        boolean isReached = tryProbe(cache, part);
        Outage outage = outages.get(part);
        if (outage == null) {
            return;
        }
        try {
            remove(cache, part, beginCatchingUp(part, outage, isReached));
        } catch (RuntimeException e) {
            fail(part, e, Set.of());
        }
        synchronized (this) {
            if (outage.isCatchingUp() && !isClosed && outages.remove(part, outage) && outages.isEmpty()) {
                LOG.log(outage.hasFailed() ? Level.INFO : Level.DEBUG, () -> "cache '" + name + "' is available");
            }
        }
    }

    /// Returns the keys to remove now. While one node of an undivided cache is down, the keys are still removed from the other nodes.
    private synchronized Outage.Debt beginCatchingUp(int part, Outage outage, boolean isReached) {
        return isReached && !isClosed ? outage.beginCatchingUp(clock.getAsLong())
                : part == WHOLE && outage.takeNews() ? outage.debt() : new Outage.Debt(Set.of());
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

    private void remove(RemoteCache<String, byte[]> cache, int part, Outage.Debt debt) {
        Set<String> keys = debt.keys();
        try {
            if (!isDivided && !debt.isEmpty()) {
                cache.remove(FIRST_KEY);
            }
        } finally {
            // If the removal of the first key has failed, a later attempt removes these keys again after it.
            if (keys != null) {
                cache.asMap().removeAll(keys);
            } else if (part == WHOLE) {
                cache.clear();
            } else if (part < cache.partitions()) {
                cache.clearPartition(part);
            }
        }
    }

    /// Makes a last attempt to remove the unconfirmed keys.
    @Override
    public void close() {
        Map<Integer, Outage.Debt> debts = new HashMap<>();
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
            outages.forEach((part, outage) -> debts.put(part, outage.debt()));
            outages.put(WHOLE, new Outage());
        }
        debts.values().removeIf(Outage.Debt::isEmpty);
        Handles both = handles;
        inParallel(List.copyOf(debts.keySet()), part -> {
            try {
                Preconditions.checkState(both != null, "no node has responded");
                remove(quick(), part, Objects.requireNonNull(debts.get(part)));
            } catch (LeaseException | IllegalStateException e) {
                LOG.log(Level.ERROR, "cache '" + name + "' may keep entries that this process has evicted; destroy the cache: " + e);
            }
        });
        if (both != null) {
            both.close();
        }
    }
}
