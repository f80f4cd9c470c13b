package io.leasehold.jcache;

import com.google.common.base.Preconditions;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.MapEvent;
import io.leasehold.structures.RemoteCache;
import io.leasehold.structures.Subscription;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.cache.Cache;
import javax.cache.configuration.CacheEntryListenerConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import javax.cache.event.CacheEntryEvent;
import javax.cache.event.CacheEntryEventFilter;
import javax.cache.event.CacheEntryExpiredListener;
import javax.cache.event.CacheEntryListener;
import javax.cache.event.CacheEntryListenerException;
import javax.cache.event.CacheEntryRemovedListener;
import javax.cache.event.CacheEntryUpdatedListener;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;

/// The listeners of a cache in this process. Each has a [Subscription], and so hears of the changes of all processes. Thread-safe.
final class Listeners<K, V> implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Listeners.class.getName());
    /// Bound while a listener runs. Its own writes wait for no listener, or two that write would wait for each other.
    private static final ScopedValue<Boolean> DELIVERING = ScopedValue.newInstance();

    private final Cache<K, V> source;
    private final CacheLink link;
    private final Encoding<K> keys;
    private final Encoding<V> values;
    private final Map<CacheEntryListenerConfiguration<K, V>, Registration> registrations = new ConcurrentHashMap<>();
    private final Set<Write> writes = ConcurrentHashMap.newKeySet();
    private final AtomicInteger clears = new AtomicInteger();
    /// It is `null` until the cache is open. The monitor guards it.
    private @Nullable RemoteCache<byte[], byte[]> attached;

    /// A write in progress. It collects the exception that a synchronous listener throws for one of its keys, on any thread.
    private static final class Write {
        final Collection<byte[]> keys;
        volatile @Nullable Throwable failure;

        Write(Collection<byte[]> keys) {
            this.keys = keys;
        }
    }

    Listeners(Cache<K, V> source, CacheLink link, Encoding<K> keys, Encoding<V> values) {
        this.source = source;
        this.link = link;
        this.keys = keys;
        this.values = values;
    }

    synchronized void add(CacheEntryListenerConfiguration<K, V> configuration) {
        Preconditions.checkArgument(!registrations.containsKey(configuration), "the listener is already registered");
        Registration registration = new Registration(configuration);
        RemoteCache<byte[], byte[]> remote = attached;
        if (remote != null) {
            Conventions.run(() -> registration.subscribe(remote));
        }
        registrations.put(configuration, registration);
    }

    /// Subscribes the listeners that were added before the cache was open.
    synchronized void attach(RemoteCache<byte[], byte[]> remote) {
        registrations.values().forEach(registration -> registration.subscribe(remote));
        attached = remote;
    }

    void remove(CacheEntryListenerConfiguration<K, V> configuration) {
        Conventions.close(registrations.remove(configuration));
    }

    /// Runs a change of `changed`, and returns when the synchronous listeners have heard of it.
    <R extends @Nullable Object> R announcing(Collection<byte[]> changed, Supplier<R> change) {
        return announcing(changed, change, () -> true);
    }

    /// @param mayHaveChanged is asked afterwards
    <R extends @Nullable Object> R announcing(Collection<byte[]> changed, Supplier<R> change, BooleanSupplier mayHaveChanged) {
        if (registrations.isEmpty() || DELIVERING.isBound()) {
            return change.get();
        }
        Write write = new Write(changed);
        writes.add(write);
        try {
            R result = change.get();
            if (!mayHaveChanged.getAsBoolean()) {
                return result;
            }
            try {
                catchUp(registration -> registration.isSynchronous);
            } catch (LeaseException e) {
                write.failure = e;
            }
            Throwable failure = write.failure;
            if (failure != null) {
                throw failure instanceof CacheEntryListenerException typed ? typed
                        : new CacheEntryListenerException("the operation has taken effect, but a listener has failed: " + failure, failure);
            }
            return result;
        } finally {
            writes.remove(write);
        }
    }

    /// Clears the cache. The node reports that as removals, which the standard keeps from listeners.
    void clearSilently() {
        RemoteCache<byte[], byte[]> remote = link.remote();
        catchUp(_ -> true);
        clears.incrementAndGet();
        try {
            remote.clear();
            catchUp(_ -> true);
        } finally {
            clears.decrementAndGet();
        }
    }

    private void catchUp(Predicate<Registration> isMeant) {
        if (!DELIVERING.isBound()) {
            registrations.values().stream().filter(isMeant).flatMap(registration -> Stream.ofNullable(registration.subscription))
                    .forEach(Subscription::catchUp);
        }
    }

    @Override
    public void close() {
        registrations.keySet().forEach(this::remove);
    }

    private final class Registration implements AutoCloseable {
        private final CacheEntryListener<K, V> listener;
        private final CacheEntryEventFilter<? super K, ? super V> filter;
        private final boolean isSynchronous;
        private final boolean needsPrevious;
        private volatile @Nullable Subscription subscription;
        private boolean isClosed;

        @SuppressWarnings("unchecked") // A listener only consumes keys and values.
        Registration(CacheEntryListenerConfiguration<K, V> configuration) {
            listener = (CacheEntryListener<K, V>) configuration.getCacheEntryListenerFactory().create();
            filter = configuration.getCacheEntryEventFilterFactory() == null ? _ -> true
                    : configuration.getCacheEntryEventFilterFactory().create();
            isSynchronous = configuration.isSynchronous();
            needsPrevious = configuration.isOldValueRequired();
        }

        synchronized void subscribe(RemoteCache<byte[], byte[]> remote) {
            if (subscription == null && !isClosed) {
                subscription = remote.listen(this::receive,
                        () -> LOG.log(System.Logger.Level.WARNING, "a listener of {0} has missed events", remote));
            }
        }

        private void receive(MapEvent<byte[], byte[]> event) {
            try {
                ScopedValue.where(DELIVERING, true).run(() -> dispatch(event));
            } catch (RuntimeException e) {
                byte[] key = event.key();
                writes.stream().filter(write -> isSynchronous && write.keys.stream().anyMatch(written -> Arrays.equals(written, key)))
                        .forEach(write -> write.failure = e);
                throw e;
            }
        }

        private void dispatch(MapEvent<byte[], byte[]> event) {
            String type = event.type();
            if (type.equals(MapEvent.CREATED) && listener instanceof CacheEntryCreatedListener<K, V> wanting) {
                deliver(event, EventType.CREATED, wanting::onCreated);
            } else if (type.equals(MapEvent.UPDATED) && listener instanceof CacheEntryUpdatedListener<K, V> wanting) {
                deliver(event, EventType.UPDATED, wanting::onUpdated);
            } else if (type.equals(MapEvent.REMOVED) && clears.get() == 0 && listener instanceof CacheEntryRemovedListener<K, V> wanting) {
                deliver(event, EventType.REMOVED, wanting::onRemoved);
            } else if (type.equals(MapEvent.EXPIRED) && listener instanceof CacheEntryExpiredListener<K, V> wanting) {
                deliver(event, EventType.EXPIRED, wanting::onExpired);
            }
        }

        private void deliver(MapEvent<byte[], byte[]> event, EventType type,
                Consumer<Iterable<CacheEntryEvent<? extends K, ? extends V>>> method) {
            byte[] value = event.value();
            byte[] previous = needsPrevious ? event.previous() : null;
            EntryEvent<K, V> decoded = new EntryEvent<>(source, type, keys.decode(event.key()), value == null ? null : values.decode(value),
                    previous == null ? null : values.decode(previous));
            if (filter.evaluate(decoded)) {
                method.accept(List.of(decoded));
            }
        }

        @Override
        public synchronized void close() {
            isClosed = true;
            Conventions.close(subscription, listener, filter);
        }
    }
}
