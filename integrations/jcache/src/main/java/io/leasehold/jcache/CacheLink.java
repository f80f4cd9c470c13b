package io.leasehold.jcache;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.integration.internal.Warnings;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.RemoteCache;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;

/// Leads to the [RemoteCache] behind a cache, and makes up for an outage when the nodes return. Thread-safe.
///
/// A background thread opens a cache that was created during the outage, and carries out the [OwedRemovals]. A caller that meets an owed
/// key first does not wait for that thread, and *settles* the key's partition itself.
final class CacheLink implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(CacheLink.class.getName());
    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

    final String name;

    private final Supplier<RemoteCache<byte[], byte[]>> opener;
    private final Duration timeout;
    private final Warnings warnings;
    private final OwedRemovals owed = new OwedRemovals();
    /// One caller settles a partition at a time, so that no late removal takes the value that another has put since.
    private final Map<Integer, Lock> settling = new ConcurrentHashMap<>();
    private final CountDownLatch opened = new CountDownLatch(1);
    private volatile Consumer<RemoteCache<byte[], byte[]>> onOpen = _ -> { };
    private volatile @Nullable RemoteCache<byte[], byte[]> remote;
    private volatile @Nullable RuntimeException lastFailure;
    // The monitor guards these.
    private @Nullable RemoteCache<byte[], byte[]> handle;
    private boolean isRecovering;
    private boolean isClosed;

    CacheLink(String name, Supplier<RemoteCache<byte[], byte[]>> opener, Duration timeout, LongSupplier clock) {
        this.name = name;
        this.opener = opener;
        this.timeout = timeout;
        warnings = new Warnings(toString(), clock);
    }

    /// Opens the cache now if `triesNow` and the nodes respond, and otherwise in the background. It throws any other failure.
    ///
    /// @param prepare gets the handle before any operation does, and again if it throws
    void start(Consumer<RemoteCache<byte[], byte[]>> prepare, boolean triesNow) {
        onOpen = prepare;
        try {
            if (triesNow) {
                open();
                return;
            }
        } catch (NodeUnavailableException | OutcomeUnknownException e) {
            noteFailure(e);
        }
        startRecovery();
    }

    private void open() {
        RemoteCache<byte[], byte[]> own;
        synchronized (this) {
            own = handle;
        }
        if (own == null) {
            own = opener.get();
            synchronized (this) {
                handle = own;
                if (isClosed) {
                    own.close();
                    return;
                }
            }
        }
        onOpen.accept(own);
        remote = own;
        opened.countDown();
    }

    private void noteFailure(RuntimeException failure) {
        lastFailure = failure;
        warnings.warn("is unavailable, and the provider keeps trying", failure);
    }

    /// Whether the cache is not open yet, and no node has refused it.
    boolean awaitsNodes() {
        RuntimeException failure = lastFailure;
        return remote == null
                && (failure == null || failure instanceof NodeUnavailableException || failure instanceof OutcomeUnknownException);
    }

    /// Returns the handle, and waits up to the timeout for the cache to open.
    RemoteCache<byte[], byte[]> remote() {
        if (awaitsNodes()) {
            boolean _ = Uninterruptibles.awaitUninterruptibly(opened, timeout);
        }
        RemoteCache<byte[], byte[]> open = remote;
        if (open != null) {
            return open;
        }
        RuntimeException failure = lastFailure;
        String message = "the " + this + " is not open yet, so this operation has not changed it" + (failure == null ? "" : ": " + failure);
        throw awaitsNodes() ? NodeUnavailableException.of(message, failure) : new CacheException(message, failure);
    }

    /// Whether a read of these keys would have to wait for the end of an outage. It asks no node.
    boolean isBehind(Collection<byte[]> keys) {
        RemoteCache<byte[], byte[]> open = remote;
        return open == null ? awaitsNodes() : !owed.isEmpty() && keys.stream().anyMatch(key -> owed.has(key, open.partitionOf(key)));
    }

    /// Carries out the owed removals of these keys. Call it before any operation on them.
    void settle(Collection<byte[]> keys) {
        if (!owed.isEmpty()) {
            RemoteCache<byte[], byte[]> open = remote();
            keys.stream().filter(key -> owed.has(key, open.partitionOf(key))).forEach(key -> settle(open, open.partitionOf(key)));
        }
    }

    /// As [#settle(Collection)], for all keys.
    void settleAll() {
        if (!owed.isEmpty()) {
            RemoteCache<byte[], byte[]> open = remote();
            IntStream.range(0, open.partitions()).forEach(partition -> settle(open, partition));
        }
    }

    private void settle(RemoteCache<byte[], byte[]> open, int partition) {
        Lock lock = settling.computeIfAbsent(partition, _ -> new ReentrantLock(true));
        if (!Uninterruptibles.tryLockUninterruptibly(lock, timeout)) {
            throw NodeUnavailableException.of("no node has confirmed an earlier removal from the " + this + " within " + timeout
                    + ", so this operation has not begun; it may be retried", lastFailure);
        }
        try {
            OwedRemovals.Due due = owed.of(partition, open::partitionOf);
            remove(open, due);
            owed.strike(due, open.partitions());
        } finally {
            lock.unlock();
        }
    }

    private void remove(RemoteCache<byte[], byte[]> open, OwedRemovals.Due due) {
        try {
            if (due.isWhole()) {
                open.clearPartition(due.partition());
            } else if (!due.keys().isEmpty()) {
                long _ = open.asMap().removeAll(due.keys());
            }
        } catch (AccessDeniedException e) {
            // A principal that may only read must be able to go on reading.
            noteAbandoned(e);
        }
    }

    private void noteAbandoned(RuntimeException cause) {
        LOG.log(Level.ERROR, "the " + this + " may keep entries that this process has failed to change; clear the cache: " + cause);
    }

    /// Runs a change after which the present entries are stale whatever they hold. If it fails, they are removed later.
    ///
    /// @param keys `null` for all
    <R extends @Nullable Object> R outdating(@Nullable Collection<byte[]> keys, Supplier<R> change) {
        try {
            return change.get();
        } catch (LeaseException e) {
            if (!(e instanceof AccessDeniedException)) {
                owed.add(keys);
                startRecovery();
            }
            throw e;
        }
    }

    private synchronized void startRecovery() {
        if (!isRecovering && !isClosed) {
            isRecovering = true;
            Threads.daemon("leasehold-jcache-recovery").inheritInheritableThreadLocals(false).start(this::recover);
        }
    }

    private void recover() {
        while (goesOnRecovering()) {
            attempt(() -> {
                if (remote == null) {
                    open();
                }
                RemoteCache<byte[], byte[]> open = remote;
                if (open != null) {
                    // One node may still be down.
                    IntStream.range(0, open.partitions()).forEach(partition -> attempt(() -> settle(open, partition)));
                }
            });
            Uninterruptibles.sleepUninterruptibly(RETRY_PAUSE);
        }
    }

    private void attempt(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            noteFailure(e);
        }
    }

    private synchronized boolean goesOnRecovering() {
        isRecovering = !isClosed && (remote == null || !owed.isEmpty());
        return isRecovering;
    }

    /// Makes a last attempt at the owed removals.
    @Override
    public void close() {
        try {
            settleAll();
        } catch (LeaseException | CacheException | IllegalStateException e) {
            noteAbandoned(e);
        }
        synchronized (this) {
            isClosed = true;
            Conventions.close(handle);
        }
    }

    @Override
    public String toString() {
        return "cache '" + name + "'";
    }
}
