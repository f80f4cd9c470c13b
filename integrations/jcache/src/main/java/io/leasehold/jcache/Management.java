package io.leasehold.jcache;

import com.google.common.base.CharMatcher;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.management.CacheMXBean;
import javax.management.JMException;
import javax.management.ObjectName;

/// The current configuration of a cache, and its two beans in the platform's MBean server. Thread-safe.
final class Management<K, V> implements CacheMXBean, AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Management.class.getName());
    private static final CharMatcher RESERVED = CharMatcher.anyOf(",:=\n*?\"");

    private final String scope;
    private final MutableConfiguration<K, V> configuration;
    private final Statistics statistics;
    private final Set<ObjectName> registered = new HashSet<>();

    Management(URI manager, String cache, MutableConfiguration<K, V> configuration, Statistics statistics) {
        scope = ",CacheManager=" + RESERVED.replaceFrom(manager.toString(), '.') + ",Cache=" + RESERVED.replaceFrom(cache, '.');
        this.configuration = configuration;
        this.statistics = statistics;
    }

    synchronized CompleteConfiguration<K, V> snapshot() {
        return new MutableConfiguration<>(configuration);
    }

    synchronized void change(Consumer<MutableConfiguration<K, V>> change) {
        change.accept(configuration);
    }

    synchronized void showConfiguration(boolean isShown) {
        configuration.setManagementEnabled(isShown);
        show("CacheConfiguration", this, isShown);
    }

    synchronized void showStatistics(boolean isShown) {
        configuration.setStatisticsEnabled(isShown);
        statistics.isEnabled = isShown;
        show("CacheStatistics", statistics, isShown);
    }

    private void show(String type, Object bean, boolean isShown) {
        try {
            ObjectName name = new ObjectName("javax.cache:type=" + type + scope);
            if (isShown && !registered.contains(name)) {
                ManagementFactory.getPlatformMBeanServer().registerMBean(bean, name);
                registered.add(name);
            } else if (!isShown && registered.remove(name)) {
                ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
            }
        } catch (JMException e) {
            // The standard gives the same name to the caches of two class loaders.
            LOG.log(System.Logger.Level.WARNING, "cannot register or unregister the bean " + type + scope, e);
        }
    }

    @Override
    public void close() {
        showConfiguration(false);
        showStatistics(false);
    }

    @Override
    public String getKeyType() {
        return snapshot().getKeyType().getName();
    }

    @Override
    public String getValueType() {
        return snapshot().getValueType().getName();
    }

    @Override
    public boolean isReadThrough() {
        return snapshot().isReadThrough();
    }

    @Override
    public boolean isWriteThrough() {
        return snapshot().isWriteThrough();
    }

    @Override
    public boolean isStoreByValue() {
        return snapshot().isStoreByValue();
    }

    @Override
    public boolean isStatisticsEnabled() {
        return snapshot().isStatisticsEnabled();
    }

    @Override
    public boolean isManagementEnabled() {
        return snapshot().isManagementEnabled();
    }
}
