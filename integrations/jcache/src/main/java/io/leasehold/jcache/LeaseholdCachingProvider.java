package io.leasehold.jcache;

import com.google.common.collect.Maps;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.cache.CacheManager;
import javax.cache.configuration.OptionalFeature;
import javax.cache.spi.CachingProvider;
import org.jspecify.annotations.Nullable;

/// The JCache (JSR-107) provider, which [javax.cache.Caching] finds on the class path. Thread-safe.
///
/// A manager's URI is `leasehold://host:port`, or that of a properties file. The default one takes all settings from the resource
/// `leasehold-jcache.properties`, the environment and system properties. `docs/guide/JCACHE.md` lists the settings.
public final class LeaseholdCachingProvider implements CachingProvider {
    private record Scope(URI uri, ClassLoader loader) {
    }

    private final Map<Scope, ConfiguredCaches> managers = new ConcurrentHashMap<>();
    private final Map<String, String> environment;

    /// Creates a provider without managers.
    public LeaseholdCachingProvider() {
        this(System.getenv());
    }

    LeaseholdCachingProvider(Map<String, String> environment) {
        this.environment = environment;
    }

    /// Returns a manager, which connects when it first needs a node.
    ///
    /// @throws CacheException if the settings are malformed, or name no node
    @Override
    public CacheManager getCacheManager(@Nullable URI uri, @Nullable ClassLoader loader, @Nullable Properties properties) {
        return managers.computeIfAbsent(scope(uri, loader), scope -> new ConfiguredCaches(this, scope.uri, scope.loader,
                Objects.requireNonNullElseGet(properties, Properties::new), environment, System::nanoTime, () -> managers.remove(scope)));
    }

    @Override
    public CacheManager getCacheManager(@Nullable URI uri, @Nullable ClassLoader loader) {
        return getCacheManager(uri, loader, null);
    }

    @Override
    public CacheManager getCacheManager() {
        return getCacheManager(null, null);
    }

    private Scope scope(@Nullable URI uri, @Nullable ClassLoader loader) {
        return new Scope(uri == null ? getDefaultURI() : uri, loader == null ? getDefaultClassLoader() : loader);
    }

    @Override
    public ClassLoader getDefaultClassLoader() {
        return getClass().getClassLoader();
    }

    @Override
    public URI getDefaultURI() {
        return Settings.DEFAULT_URI;
    }

    @Override
    public Properties getDefaultProperties() {
        return new Properties();
    }

    @Override
    public boolean isSupported(OptionalFeature feature) {
        return false;
    }

    @Override
    public void close() {
        closeIf(_ -> true);
    }

    @Override
    public void close(@Nullable ClassLoader loader) {
        closeIf(scope -> scope.equals(scope(scope.uri, loader)));
    }

    @Override
    public void close(@Nullable URI uri, @Nullable ClassLoader loader) {
        closeIf(scope(uri, loader)::equals);
    }

    private void closeIf(Predicate<Scope> isMeant) {
        Maps.filterKeys(managers, isMeant::test).values().forEach(ConfiguredCaches::close);
    }
}
