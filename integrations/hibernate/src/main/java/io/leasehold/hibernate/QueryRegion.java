package io.leasehold.hibernate;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.leasehold.integration.internal.FailSafeCache;
import io.leasehold.integration.internal.ObjectKeys;
import java.util.Arrays;
import java.util.function.Supplier;
import org.hibernate.cache.spi.QueryResultsRegion;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.cache.spi.support.AbstractRegion;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/// Keeps the results of queries, each with the version of the tables' log at which it was current. Thread-safe.
final class QueryRegion extends AbstractRegion implements QueryResultsRegion {
    private final FailSafeCache cache;
    private final Supplier<@Nullable RegionStore> tables;
    private final Supplier<MappedValues> values;

    QueryRegion(String name, RegionFactory factory, FailSafeCache cache, Supplier<@Nullable RegionStore> tables,
            Supplier<MappedValues> values) {
        super(name, factory);
        this.cache = cache;
        this.tables = tables;
        this.values = values;
    }

    private @Nullable String keyOf(Object query, SharedSessionContractImplementor session) {
        try {
            return ObjectKeys.textOf(new @Nullable Object[] {session.getTenantIdentifier(), query});
        } catch (IllegalArgumentException e) {
            cache.warnings.warn("does not store a query", e);
            return null;
        }
    }

    @Override
    public @Nullable Object getFromCache(Object query, SharedSessionContractImplementor session) {
        String key = keyOf(query, session);
        RegionStore store = tables.get();
        // Also after a miss, so that the next transaction knows a recent version.
        ChangeLog log = store == null ? null : store.log();
        SessionView.of(session).tableLog = log;
        byte[] bytes = key == null || log == null ? null : cache.read(entries -> entries.get(key));
        return log == null || bytes == null || bytes.length < Long.BYTES || !log.has(Longs.fromByteArray(bytes)) ? null
                : values.get().decode(Arrays.copyOfRange(bytes, Long.BYTES, bytes.length), cache.warnings);
    }

    @Override
    public void putIntoCache(Object query, Object result, SharedSessionContractImplementor session) {
        String key = keyOf(query, session);
        long version = SessionView.of(session).getCachingTimestamp();
        byte[] bytes = key == null || version < 0 ? null : values.get().encode(result, cache.warnings);
        try {
            if (key != null && bytes != null) {
                Boolean _ = cache.read(entries -> {
                    entries.put(key, Bytes.concat(Longs.toByteArray(version), bytes));
                    return true;
                });
            }
        } catch (IllegalArgumentException e) {
            cache.warnings.warn("does not store a result", e);
        }
    }

    @Override
    public void clear() {
        cache.clear();
    }

    @Override
    public void destroy() {
    }
}
