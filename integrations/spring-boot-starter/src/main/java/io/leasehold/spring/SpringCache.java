package io.leasehold.spring;

import io.leasehold.integration.internal.FailSafeCache;
import io.leasehold.integration.internal.ObjectKeys;
import io.leasehold.integration.internal.ObjectValues;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.RemoteCache;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/// One of Spring's caches. What it cannot read is a miss, and what it cannot store goes uncached. Thread-safe.
final class SpringCache implements Cache {
    /// A method that throws leaves its [ticket][CacheableCall] behind, and one that takes longer than this goes uncached.
    private static final Duration TICKET_LIFE = Duration.ofHours(1);
    /// No encoded value begins with this byte.
    private static final byte TICKET_MARK = 0;

    final FailSafeCache store;
    final Executor background;
    final LongAdder hits = new LongAdder();
    final LongAdder misses = new LongAdder();
    final LongAdder puts = new LongAdder();

    private final String name;
    private final ObjectValues values;
    private final LongSupplier random;

    SpringCache(String name, FailSafeCache store, ObjectValues values, Executor background, LongSupplier random) {
        this.name = name;
        this.store = store;
        this.values = values;
        this.background = background;
        this.random = random;
    }

    @Override
    public String getName() {
        return name;
    }

    /// Returns itself, since its bytes are of no use to a program.
    @Override
    public Object getNativeCache() {
        return this;
    }

    private @Nullable String textOf(Object key) {
        try {
            return ObjectKeys.textOf(key);
        } catch (IllegalArgumentException e) {
            store.warnings.warn("cannot use a " + key.getClass().getName() + " as a key", e);
            return null;
        }
    }

    private byte @Nullable [] encode(@Nullable Object value) {
        try {
            return values.encode(value);
        } catch (IllegalArgumentException e) {
            store.warnings.warn("does not store a value", e);
            return null;
        }
    }

    /// Removes what it cannot decode, so that a loader gets the key.
    private @Nullable ValueWrapper decode(String key, byte @Nullable [] bytes) {
        try {
            return bytes == null || isTicket(bytes) ? null : new SimpleValueWrapper(values.decode(bytes));
        } catch (IllegalArgumentException e) {
            store.warnings.warn("cannot decode an entry", e);
            Boolean _ = store.read(entries -> entries.asMap().remove(key, bytes));
            return null;
        }
    }

    private @Nullable ValueWrapper lookUp(@Nullable String key) {
        ValueWrapper found = key == null ? null : decode(key, store.read(entries -> entries.get(key)));
        (found == null ? misses : hits).increment();
        return found;
    }

    private static boolean isTicket(byte @Nullable [] bytes) {
        return bytes != null && bytes.length == 1 + Long.BYTES && bytes[0] == TICKET_MARK;
    }

    /// Returns the ticket in the entry, which all callers share until that changes. It is `null` if the caller must store nothing.
    byte @Nullable [] takeTicket(Object key) {
        String text = textOf(key);
        byte[] fresh = ByteBuffer.allocate(1 + Long.BYTES).put(TICKET_MARK).putLong(random.getAsLong()).array();
        return text == null ? null : store.read(entries -> {
            byte[] present = entries.asMap().putIfAbsent(text, fresh, TICKET_LIFE);
            return present == null ? fresh : isTicket(present) ? present : null;
        });
    }

    /// Stores a value if the entry still has the ticket.
    void fill(Object key, byte[] ticket, @Nullable Object value) {
        String text = textOf(key);
        byte[] bytes = encode(value);
        try {
            if (text != null && bytes != null && Boolean.TRUE.equals(store.read(entries -> entries.asMap().replace(text, ticket, bytes)))) {
                puts.increment();
            }
        } catch (IllegalArgumentException e) {
            store.warnings.warn("does not store a value", e);
        }
    }

    /// Repeats an operation that fills an absent entry and returns a present one, for as long as a ticket is in its way.
    private static byte @Nullable [] pastTickets(RemoteCache<String, byte[]> entries, String key, Supplier<byte @Nullable []> operation) {
        byte[] present = operation.get();
        while (present != null && isTicket(present)) {
            boolean _ = entries.asMap().remove(key, present);
            present = operation.get();
        }
        return present;
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        return lookUp(textOf(key));
    }

    @Override
    @SuppressWarnings("unchecked") // Without a type the caller takes anything.
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        ValueWrapper found = get(key);
        Object value = found == null ? null : found.get();
        if (value != null && type != null && !type.isInstance(value)) {
            throw new IllegalStateException("the cached " + value.getClass().getName() + " is no " + type.getName());
        }
        return (T) value;
    }

    @Override
    @SuppressWarnings("unchecked") // A loader of this key has returned it.
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        String text = textOf(key);
        ValueWrapper found = lookUp(text);
        RemoteCache<String, byte[]> entries = found == null && text != null ? store.loading() : null;
        if (entries != null && text != null) {
            AtomicReference<@Nullable ValueWrapper> own = new AtomicReference<>();
            Function<String, byte @Nullable []> load = _ -> {
                T value = call(key, loader);
                own.set(new SimpleValueWrapper(value));
                puts.increment();
                return encode(value);
            };
            byte[] bytes = null;
            try {
                bytes = pastTickets(entries, text, () -> entries.get(text, load));
            } catch (LeaseException e) {
                store.warnings.warn("refuses a load", e);
            }
            found = own.get() != null ? own.get() : decode(text, bytes);
        }
        return found != null ? (T) found.get() : call(key, loader);
    }

    private static <T> T call(Object key, Callable<T> loader) {
        try {
            return loader.call();
        } catch (Exception e) {
            throw new ValueRetrievalException(key, loader, e);
        }
    }

    @Override
    public CompletableFuture<?> retrieve(Object key) {
        return CompletableFuture.<@Nullable ValueWrapper>supplyAsync(() -> get(key), background);
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        CompletableFuture<T> result = new CompletableFuture<>();
        background.execute(() -> {
            try {
                result.complete(get(key, () -> loader.get().get()));
            } catch (RuntimeException | Error e) {
                Throwable cause = e;
                while ((cause instanceof ValueRetrievalException || cause instanceof ExecutionException) && cause.getCause() != null) {
                    cause = cause.getCause();
                }
                result.completeExceptionally(cause);
            }
        });
        return result;
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        String text = textOf(key);
        if (text == null) {
            return;
        }
        byte[] bytes = encode(value);
        boolean _ = store.change(Set.of(text), entries -> {
            try {
                if (bytes != null) {
                    entries.put(text, bytes);
                    puts.increment();
                    return;
                }
            } catch (IllegalArgumentException e) {
                store.warnings.warn("does not store a value", e);
            }
            // The old value must not outlive the one that replaces it.
            boolean _ = entries.remove(text);
        });
    }

    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        String text = textOf(key);
        byte[] bytes = encode(value);
        try {
            return text == null || bytes == null ? get(key)
                    : decode(text, store.read(entries -> pastTickets(entries, text, () -> entries.asMap().putIfAbsent(text, bytes))));
        } catch (IllegalArgumentException e) {
            store.warnings.warn("does not store a value", e);
            return get(key);
        }
    }

    @Override
    public void evict(Object key) {
        String text = textOf(key);
        boolean _ = text != null && store.change(Set.of(text), entries -> entries.remove(text));
    }

    @Override
    public boolean evictIfPresent(Object key) {
        String text = textOf(key);
        AtomicBoolean wasPresent = new AtomicBoolean();
        return text != null && store.change(Set.of(text), entries -> {
            byte[] removed = entries.asMap().remove(text);
            wasPresent.set(removed != null && !isTicket(removed));
        }) && wasPresent.get();
    }

    @Override
    public void clear() {
        boolean _ = store.change(null, RemoteCache::clear);
    }
}
