package io.leasehold.hibernate;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import org.hibernate.cache.spi.CacheTransactionSynchronization;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/// What one session of Hibernate knew of the regions when its transaction began, and what it has changed since. Not thread-safe.
final class SessionView implements CacheTransactionSynchronization {
    /// A version that no log contains.
    private static final long UNKNOWN = -1;

    /// The log by which the query result that was read last is judged.
    @Nullable ChangeLog tableLog;

    private final SharedSessionContractImplementor session;
    private final Supplier<Map<String, Long>> seenVersions;
    private final Supplier<@Nullable RegionStore> tables;
    private final Map<RegionStore, RegionStore.Writes> open = new LinkedHashMap<>();
    /// What the transaction reads from these regions may never be committed.
    private final Set<RegionStore> written = new HashSet<>();
    private Map<String, Long> versions;

    /// @param seenVersions by the names of the caches
    /// @param tables the region whose keys are the tables, if queries are cached
    SessionView(SharedSessionContractImplementor session, Supplier<Map<String, Long>> seenVersions,
            Supplier<@Nullable RegionStore> tables) {
        this.session = session;
        this.seenVersions = seenVersions;
        this.tables = tables;
        versions = seenVersions.get();
    }

    static SessionView of(SharedSessionContractImplementor session) {
        return (SessionView) session.getCacheTransactionSynchronization();
    }

    static boolean isInTransaction(SharedSessionContractImplementor session) {
        return session.getTransactionCoordinator().isTransactionActive();
    }

    /// The version of the region's log that the session's reads from the database are known to include. It is empty if the transaction has
    /// written to the region, since those reads must not be cached.
    OptionalLong versionOf(RegionStore region) {
        return written.contains(region) ? OptionalLong.empty() : OptionalLong.of(versions.getOrDefault(region.cache.name, UNKNOWN));
    }

    boolean holds(RegionStore region, String key) {
        RegionStore.Writes writes = open.get(region);
        return writes != null && writes.has(key);
    }

    void noteWrite(RegionStore region) {
        boolean isFirst = written.isEmpty();
        written.add(region);
        // A stateless session reports neither the end of its transaction nor its tables.
        if (isFirst && !session.isEventSource()) {
            session.getTransactionCompletionCallbacks().registerCallback((isSuccessful, _) -> transactionCompleted(isSuccessful));
            RegionStore allTables = tables.get();
            if (allTables != null && isInTransaction(session)) {
                hold(allTables, null);
            }
        }
    }

    /// Holds a key until the transaction ends.
    ///
    /// @param key `null` for all
    void hold(RegionStore region, @Nullable String key) {
        noteWrite(region);
        open.computeIfAbsent(region, RegionStore::beginWrites).hold(key);
    }

    /// Ends the holds on a region.
    void finish(RegionStore region) {
        Optional.ofNullable(open.remove(region)).ifPresent(RegionStore.Writes::finish);
    }

    /// Hibernate stores it with a query's result.
    @Override
    public long getCachingTimestamp() {
        RegionStore region = tables.get();
        return region == null ? UNKNOWN : versionOf(region).orElse(UNKNOWN);
    }

    @Override
    public void transactionJoined() {
        versions = seenVersions.get();
    }

    @Override
    public void transactionCompleting() {
    }

    @Override
    public void transactionCompleted(boolean isSuccessful) {
        List.copyOf(open.keySet()).forEach(this::finish);
        written.clear();
        versions = seenVersions.get();
    }
}
