package io.leasehold.hibernate;

import com.google.common.base.Suppliers;
import com.google.common.collect.ImmutableMap;
import io.leasehold.integration.internal.FailSafeCache;
import io.leasehold.integration.internal.FailSafeCaches;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.hibernate.boot.registry.selector.SimpleStrategyRegistrationImpl;
import org.hibernate.boot.registry.selector.StrategyRegistration;
import org.hibernate.boot.registry.selector.StrategyRegistrationProvider;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.cache.cfg.spi.DomainDataRegionBuildingContext;
import org.hibernate.cache.cfg.spi.DomainDataRegionConfig;
import org.hibernate.cache.spi.CacheTransactionSynchronization;
import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.QueryResultsRegion;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.cache.spi.TimestampsRegion;
import org.hibernate.cache.spi.access.AccessType;
import org.hibernate.cache.spi.support.RegionNameQualifier;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/// Hibernate's second-level cache and query cache on Leasehold. Once a commit has returned, no process reads the state before it.
///
/// Set `hibernate.cache.region.factory_class=leasehold`, and `hibernate.leasehold.nodes`. `docs/guide/SPRING.md` lists the other settings.
public final class LeaseholdRegionFactory implements RegionFactory {
    private static final long serialVersionUID = 1;
    private static final String FORMAT = "hibernate/1";

    private final transient SharedLog.Sources sources;
    private final transient List<Runnable> closers = new CopyOnWriteArrayList<>();
    private final transient Map<String, RegionStore> stores = new ConcurrentHashMap<>();
    /// A transaction takes the whole map as it begins, so each change makes a new one.
    private final transient AtomicReference<Map<String, Long>> seenVersions = new AtomicReference<>(Map.of());
    private transient volatile @Nullable Started started;
    private transient volatile @Nullable RegionStore tables;

    private record Started(SessionFactoryOptions options, FailSafeCaches caches, boolean isStrict) {
    }

    /// Makes the factory known to Hibernate as `leasehold`.
    public static final class Registration implements StrategyRegistrationProvider {
        /// For the service loader.
        public Registration() {
        }

        @Override
        public Iterable<StrategyRegistration<?>> getStrategyRegistrations() {
            return List.of(new SimpleStrategyRegistrationImpl<>(RegionFactory.class, LeaseholdRegionFactory.class, "leasehold"));
        }
    }

    /// Creates a factory, which Hibernate starts.
    public LeaseholdRegionFactory() {
        this(new SharedLog.Sources(System::nanoTime, new SecureRandom()::nextLong));
    }

    LeaseholdRegionFactory(SharedLog.Sources sources) {
        this.sources = sources;
    }

    @Override
    public void start(SessionFactoryOptions options, Map<String, Object> values) {
        FactorySettings settings = new FactorySettings(values);
        boolean isStrict = settings.isStrict();
        started = new Started(options, settings.caches(sources.clock(), closers::add), isStrict);
    }

    @Override
    public void stop() {
        closers.forEach(Runnable::run);
        closers.clear();
    }

    private Started started() {
        return Objects.requireNonNull(started, "the region factory has not been started");
    }

    /// Every key of a region depends on the region's log, so an outage of any partition counts as an outage of the whole cache.
    private FailSafeCache cacheOf(String region) {
        return started().caches.get(qualify(region), FORMAT, false);
    }

    private RegionStore storeOf(String region) {
        RegionStore store = stores.computeIfAbsent(region, _ -> {
            FailSafeCache cache = cacheOf(region);
            return new RegionStore(cache, new SharedLog(sources, version -> note(cache.name, version)), sources.random(),
                    started().isStrict);
        });
        // Reads the log now, so that the first transaction already knows a version. Once another region has failed, this is skipped, so
        // that the timeouts of the regions do not add up.
        if (stores.values().stream().allMatch(other -> other.equals(store) || other.cache.trouble().isEmpty())) {
            ChangeLog _ = store.log();
        }
        return store;
    }

    /// Any version that was seen is right, so it does no harm if an older one wins.
    private void note(String cache, long version) {
        if (!Objects.equals(seenVersions.get().get(cache), version)) {
            seenVersions.updateAndGet(all -> ImmutableMap.<String, Long>builder().putAll(all).put(cache, version).buildKeepingLast());
        }
    }

    /// The mapping is complete only after the regions have been built.
    private Supplier<MappedValues> valuesOf(SessionFactoryImplementor factory) {
        return Suppliers.memoize(() -> new MappedValues(factory, started().caches.classes));
    }

    @Override
    public DomainDataRegion buildDomainDataRegion(DomainDataRegionConfig config, DomainDataRegionBuildingContext context) {
        return new DomainRegion(config, this, context, storeOf(config.getRegionName()), valuesOf(context.getSessionFactory()));
    }

    @Override
    public QueryResultsRegion buildQueryResultsRegion(String name, SessionFactoryImplementor factory) {
        return new QueryRegion(name, this, cacheOf(name), () -> tables, valuesOf(factory));
    }

    @Override
    public TimestampsRegion buildTimestampsRegion(String name, SessionFactoryImplementor factory) {
        RegionStore store = storeOf(name);
        tables = store;
        return new TablesRegion(name, this, store);
    }

    @Override
    public CacheTransactionSynchronization createTransactionContext(SharedSessionContractImplementor session) {
        return new SessionView(session, seenVersions::get, () -> tables);
    }

    @Override
    public boolean isMinimalPutsEnabledByDefault() {
        return false;
    }

    @Override
    public AccessType getDefaultAccessType() {
        return AccessType.READ_WRITE;
    }

    @Override
    public String qualify(String region) {
        return RegionNameQualifier.INSTANCE.qualify(region, started().options);
    }

    /// Returns a constant, since the regions use no clock.
    @Override
    public long nextTimestamp() {
        return TablesRegion.NOW;
    }
}
