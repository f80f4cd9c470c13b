package io.leasehold.hibernate;

import java.util.function.Supplier;
import org.hibernate.cache.cfg.spi.CollectionDataCachingConfig;
import org.hibernate.cache.cfg.spi.DomainDataRegionBuildingContext;
import org.hibernate.cache.cfg.spi.DomainDataRegionConfig;
import org.hibernate.cache.cfg.spi.EntityDataCachingConfig;
import org.hibernate.cache.cfg.spi.NaturalIdDataCachingConfig;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.cache.spi.support.AbstractDomainDataRegion;

/// A region of entities, collections and natural ids.
final class DomainRegion extends AbstractDomainDataRegion {
    private final RegionStore store;
    private final Supplier<MappedValues> values;

    DomainRegion(DomainDataRegionConfig config, RegionFactory factory, DomainDataRegionBuildingContext context, RegionStore store,
            Supplier<MappedValues> values) {
        super(config, factory, null, context);
        this.store = store;
        this.values = values;
        completeInstantiation(config, context);
    }

    @Override
    protected EntityDataAccess generateEntityAccess(EntityDataCachingConfig config) {
        return new DomainAccess(this, config.getAccessType(), store, values);
    }

    @Override
    protected CollectionDataAccess generateCollectionAccess(CollectionDataCachingConfig config) {
        return new DomainAccess(this, config.getAccessType(), store, values);
    }

    @Override
    protected NaturalIdDataAccess generateNaturalIdAccess(NaturalIdDataCachingConfig config) {
        return new DomainAccess(this, config.getAccessType(), store, values);
    }

    @Override
    public void clear() {
        store.evict(null);
    }
}
