package io.leasehold.hibernate;

import io.leasehold.integration.internal.ObjectKeys;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.cache.spi.TimestampsRegion;
import org.hibernate.cache.spi.support.AbstractRegion;
import org.hibernate.engine.spi.SharedSessionContractImplementor;

/// Tells Hibernate whether the tables of a cached query have changed. Its "timestamps" are the versions of a [ChangeLog]. Thread-safe.
final class TablesRegion extends AbstractRegion implements TimestampsRegion {
    /// Hibernate adds [RegionFactory#getTimeout] to this for a change that is under way.
    static final long NOW = 0;

    private final RegionStore store;

    TablesRegion(String name, RegionFactory factory, RegionStore store) {
        super(name, factory);
        this.store = store;
    }

    /// Returns the timestamp of a table. Hibernate treats a query result as stale unless the result's timestamp is greater.
    @Override
    public Object getFromCache(Object table, SharedSessionContractImplementor session) {
        SessionView view = SessionView.of(session);
        ChangeLog log = view.tableLog;
        String key = ObjectKeys.textOf(table);
        return log == null || view.holds(store, key) ? Long.MAX_VALUE : log.currentFrom(ChangeLog.hashOf(key)) - 1;
    }

    @Override
    public void putIntoCache(Object table, Object timestamp, SharedSessionContractImplementor session) {
        SessionView view = SessionView.of(session);
        String key = ObjectKeys.textOf(table);
        if (!timestamp.equals(NOW) || SessionView.isInTransaction(session)) {
            view.hold(store, key);
        } else if (view.holds(store, key)) {
            view.finish(store);
        } else {
            store.evict(key);
        }
    }

    @Override
    public void clear() {
        store.evict(null);
    }

    @Override
    public void destroy() {
    }
}
