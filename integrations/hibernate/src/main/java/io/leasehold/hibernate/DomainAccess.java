package io.leasehold.hibernate;

import io.leasehold.integration.internal.ObjectKeys;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hibernate.CacheMode;
import org.hibernate.cache.internal.DefaultCacheKeysFactory;
import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.access.AccessType;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.cache.spi.access.SoftLock;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/// Caches the entities, collections and natural ids of a region. It gives each strategy the guarantees of `READ_WRITE`. Thread-safe.
///
/// A change only removes the entry, and the next read from the database stores it again.
final class DomainAccess implements EntityDataAccess, CollectionDataAccess, NaturalIdDataAccess {
    private final DomainDataRegion region;
    private final AccessType type;
    private final RegionStore store;
    private final Supplier<MappedValues> values;

    /// Hibernate's own keys hold hash codes, which differ between JVMs.
    ///
    /// @param text `null` if the id cannot be a key, and so is never cached
    private record Key(@Nullable String text, Object id) {
    }

    /// A lock outside any transaction.
    private record LoneLock(RegionStore.Writes writes) implements SoftLock {
    }

    /// The lock that the end of the transaction takes away.
    private enum TransactionLock implements SoftLock {
        INSTANCE
    }

    DomainAccess(DomainDataRegion region, AccessType type, RegionStore store, Supplier<MappedValues> values) {
        this.region = region;
        this.type = type;
        this.store = store;
        this.values = values;
    }

    @Override
    public DomainDataRegion getRegion() {
        return region;
    }

    @Override
    public AccessType getAccessType() {
        return type;
    }

    @Override
    public Object generateCacheKey(Object id, EntityPersister entity, SessionFactoryImplementor factory, @Nullable String tenant) {
        return keyOf(entity.getRootEntityName(), tenant,
                DefaultCacheKeysFactory.staticGetEntityId(DefaultCacheKeysFactory.staticCreateEntityKey(id, entity, factory, tenant)));
    }

    @Override
    public Object generateCacheKey(Object id, CollectionPersister collection, SessionFactoryImplementor factory, @Nullable String tenant) {
        return keyOf(collection.getRole(), tenant, DefaultCacheKeysFactory.staticGetCollectionId(
                DefaultCacheKeysFactory.staticCreateCollectionKey(id, collection, factory, tenant)));
    }

    @Override
    public Object generateCacheKey(Object naturalId, EntityPersister entity, SharedSessionContractImplementor session) {
        return keyOf(entity.getRootEntityName() + "##NaturalId", session.getTenantIdentifier(),
                DefaultCacheKeysFactory.staticGetNaturalIdValues(
                        DefaultCacheKeysFactory.staticCreateNaturalIdKey(naturalId, entity, session)));
    }

    private Key keyOf(String role, @Nullable String tenant, Object id) {
        try {
            return new Key(ObjectKeys.textOf(new @Nullable Object[] {role, tenant, canonical(id)}), id);
        } catch (IllegalArgumentException e) {
            store.cache.warnings.warn("does not store " + role, e);
            return new Key(null, id);
        }
    }

    /// Normalises an id, since ids that differ only in their scale or their time zone denote the same row.
    private static @Nullable Object canonical(@Nullable Object id) {
        return switch (id) {
            case BigDecimal number -> number.stripTrailingZeros();
            case OffsetDateTime time -> time.toInstant();
            case ZonedDateTime time -> time.toInstant();
            case Calendar time -> time.toInstant();
            case Object[] parts -> Stream.of(parts).map(DomainAccess::canonical).toArray();
            case null, default -> id;
        };
    }

    private static @Nullable String textOf(Object key) {
        return ((Key) key).text;
    }

    @Override
    public Object getCacheKeyId(Object key) {
        return ((Key) key).id;
    }

    @Override
    public Object getNaturalIdValues(Object key) {
        return getCacheKeyId(key);
    }

    @Override
    public boolean contains(Object key) {
        String text = textOf(key);
        return text != null && store.get(text) != null;
    }

    @Override
    public @Nullable Object get(SharedSessionContractImplementor session, Object key) {
        String text = textOf(key);
        byte[] bytes = text == null || SessionView.of(session).holds(store, text) ? null : store.get(text);
        if (text == null || bytes == null) {
            return null;
        }
        Object value = values.get().decode(bytes, store.cache.warnings);
        if (value == null) {
            store.discard(text, bytes);
        }
        return value;
    }

    @Override
    public boolean putFromLoad(SharedSessionContractImplementor session, Object key, Object value, @Nullable Object version) {
        String text = textOf(key);
        OptionalLong seen = SessionView.of(session).versionOf(store);
        if (text == null || seen.isEmpty()) {
            return false;
        }
        if (session.getCacheMode() == CacheMode.REFRESH) {
            Optional.ofNullable(store.get(text)).ifPresent(old -> store.discard(text, old));
        }
        return store.fill(text, seen.getAsLong(), () -> values.get().encode(value, store.cache.warnings));
    }

    @Override
    public boolean putFromLoad(SharedSessionContractImplementor session, Object key, Object value, @Nullable Object version,
            boolean isMinimal) {
        return putFromLoad(session, key, value, version);
    }

    @Override
    public SoftLock lockItem(SharedSessionContractImplementor session, Object key, @Nullable Object version) {
        String text = textOf(key);
        if (text != null && !SessionView.isInTransaction(session)) {
            RegionStore.Writes writes = store.beginWrites();
            writes.hold(text);
            return new LoneLock(writes);
        }
        if (text != null) {
            SessionView.of(session).hold(store, text);
        }
        return TransactionLock.INSTANCE;
    }

    @Override
    public void unlockItem(SharedSessionContractImplementor session, Object key, @Nullable SoftLock lock) {
        if (lock instanceof LoneLock(RegionStore.Writes writes)) {
            writes.finish();
        } else if (lock == null) {
            evict(key);
        } else if (!SessionView.isInTransaction(session)) {
            SessionView.of(session).finish(store);
        }
    }

    @Override
    public void remove(SharedSessionContractImplementor session, Object key) {
        String text = textOf(key);
        if (text != null && SessionView.isInTransaction(session)) {
            SessionView.of(session).hold(store, text);
        } else {
            evict(key);
        }
    }

    @Override
    public void removeAll(SharedSessionContractImplementor session) {
        if (SessionView.isInTransaction(session)) {
            SessionView.of(session).hold(store, null);
        }
    }

    @Override
    public SoftLock lockRegion() {
        return TransactionLock.INSTANCE;
    }

    @Override
    public void unlockRegion(@Nullable SoftLock lock) {
        evictAll();
    }

    @Override
    public void evict(Object key) {
        Optional.ofNullable(textOf(key)).ifPresent(store::evict);
    }

    @Override
    public void evictAll() {
        store.evict(null);
    }

    @Override
    public boolean insert(SharedSessionContractImplementor session, Object key, Object value, @Nullable Object version) {
        return insert(session, key, value);
    }

    @Override
    public boolean insert(SharedSessionContractImplementor session, Object key, Object value) {
        SessionView.of(session).noteWrite(store);
        return false;
    }

    @Override
    public boolean update(SharedSessionContractImplementor session, Object key, Object value, @Nullable Object version,
            @Nullable Object previous) {
        return insert(session, key, value);
    }

    @Override
    public boolean update(SharedSessionContractImplementor session, Object key, Object value) {
        return insert(session, key, value);
    }

    @Override
    public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object value, @Nullable Object version) {
        return false;
    }

    /// A natural id may have belonged to a row that is gone.
    @Override
    public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object value) {
        evict(key);
        return false;
    }

    @Override
    public boolean afterUpdate(SharedSessionContractImplementor session, Object key, Object value, @Nullable Object version,
            @Nullable Object previous, @Nullable SoftLock lock) {
        return afterUpdate(session, key, value, lock);
    }

    @Override
    public boolean afterUpdate(SharedSessionContractImplementor session, Object key, Object value, @Nullable SoftLock lock) {
        unlockItem(session, key, lock);
        return false;
    }
}
