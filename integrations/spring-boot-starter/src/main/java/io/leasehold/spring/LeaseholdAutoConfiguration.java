package io.leasehold.spring;

import io.leasehold.integration.internal.FailSafeCaches;
import io.leasehold.integration.internal.ObjectValues;
import io.leasehold.integration.internal.Warnings;
import io.leasehold.structures.Leasehold;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.boot.session.autoconfigure.SessionTimeout;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.session.MapSession;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.config.annotation.web.http.SpringHttpSessionConfiguration;

/// Provides a [Leasehold] client, and on it what the application's other dependencies call for. See `docs/SPRING.md`.
@AutoConfiguration(before = CacheAutoConfiguration.class,
        beforeName = "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration")
@EnableConfigurationProperties({LeaseholdProperties.class, CacheSettings.class, SessionSettings.class})
public final class LeaseholdAutoConfiguration {
    /// What Spring's own objects in a cache or a session consist of.
    private static final String PAGES = " org.springframework.data.domain.*";
    private static final String WEB = "org.springframework.security.** org.springframework.util.* org.springframework.validation.*"
            + " org.springframework.context.support.DefaultMessageSourceResolvable org.springframework.web.servlet.FlashMap"
            + " org.springframework.web.context.request.DestructionCallbackBindingListener java.net.URL java.sql.*"
            + " org.springframework.dao.* org.springframework.core.NestedRuntimeException";
    private static final Executor BACKGROUND = task -> Thread.ofVirtual().name("leasehold-spring").start(task);

    LeaseholdAutoConfiguration() {
    }

    @Bean
    @ConditionalOnMissingBean
    Leasehold leasehold(LeaseholdProperties properties, ObjectProvider<SslBundles> bundles) {
        return Clients.of(properties, bundles::getObject);
    }

    @Bean
    FailSafeCaches leaseholdCaches(Leasehold client, LeaseholdProperties properties, CacheSettings settings, BeanFactory beans) {
        Stream<String> packages = AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans).stream() : Stream.empty();
        String classes = Stream.concat(packages.filter(name -> !name.isEmpty()).map(name -> name + ".**"), properties.classes().stream())
                .collect(Collectors.joining(" ", "", PAGES));
        FailSafeCaches caches = new FailSafeCaches(client, settings.prefix(), classes, settings.timeout(), settings::configure,
                System::nanoTime);
        settings.caches().keySet().forEach(caches::check);
        return caches;
    }

    private static ObjectValues valuesOf(FailSafeCaches caches, String libraries, ApplicationContext context) {
        return new ObjectValues(caches.classes, libraries, Objects.requireNonNull(context.getClassLoader()));
    }

    @Bean
    @ConditionalOnBean(CacheAspectSupport.class)
    @ConditionalOnMissingBean(value = CacheManager.class, name = "cacheResolver")
    @ConditionalOnBooleanProperty(name = "leasehold.cache.enabled", matchIfMissing = true)
    @ConditionalOnProperty(name = "spring.cache.type", havingValue = "leasehold", matchIfMissing = true)
    SpringCaches cacheManager(FailSafeCaches stores, ApplicationContext context) {
        SpringCaches caches = new SpringCaches(stores, valuesOf(stores, "org.springframework.util.*", context), BACKGROUND,
                new SecureRandom()::nextLong);
        Binder.get(context.getEnvironment()).bind("spring.cache.cache-names", Bindable.listOf(String.class))
                .ifBound(names -> names.forEach(caches::getCache));
        return caches;
    }

    @Bean
    @ConditionalOnBean(SpringCaches.class)
    SmartInitializingSingleton leaseholdCacheableCalls(ObjectProvider<CacheAspectSupport> aspects) {
        return () -> aspects.forEach(aspect -> {
            // The aspect chooses its resolver in this step, which may not have run yet.
            aspect.afterSingletonsInstantiated();
            aspect.setCacheResolver(CacheableCall.around(Objects.requireNonNull(aspect.getCacheResolver())));
        });
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ConditionalOnEnabledHealthIndicator.class)
    @ConditionalOnEnabledHealthIndicator("leasehold")
    static final class HealthConfiguration {
        @Bean
        @ConditionalOnMissingBean(name = "leaseholdHealthIndicator")
        HealthIndicator leaseholdHealthIndicator(Leasehold client, FailSafeCaches caches, CacheSettings settings) {
            return new NodeHealth(client, caches, settings.timeout().multipliedBy(3), BACKGROUND);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static final class MetersConfiguration {
        /// Spring Boot's own registrar would miss the caches that are made on demand.
        @Bean
        MeterBinder leaseholdCacheMeters(ObjectProvider<SpringCaches> managers) {
            return registry -> managers.ifAvailable(caches -> caches.watch(cache -> new CacheMeters(cache).bindTo(registry)));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(value = HibernatePropertiesCustomizer.class, name = "io.leasehold.hibernate.LeaseholdRegionFactory")
    static final class HibernateConfiguration {
        @Bean
        HibernatePropertiesCustomizer leaseholdHibernateProperties(FailSafeCaches caches) {
            return properties -> properties.put(FailSafeCaches.HIBERNATE_SETTING, caches);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({SessionRepository.class, SessionTimeout.class})
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnMissingBean(SessionRepository.class)
    @ConditionalOnBooleanProperty(name = "leasehold.session.enabled", matchIfMissing = true)
    @Import(SpringHttpSessionConfiguration.class)
    static final class SessionConfiguration {
        @Bean
        SharedSessions sessionRepository(Leasehold client, SessionSettings settings, FailSafeCaches caches, SessionTimeout timeout,
                ObjectProvider<SessionIdGenerator> ids, ApplicationContext context) {
            return new SharedSessions(client, settings, new SharedSessions.Parts(valuesOf(caches, WEB, context),
                    new Warnings("a session", caches.clock), ids.getIfUnique(UuidSessionIdGenerator::getInstance),
                    Objects.requireNonNullElse(timeout.getTimeout(), MapSession.DEFAULT_MAX_INACTIVE_INTERVAL), InstantSource.system()));
        }
    }
}
