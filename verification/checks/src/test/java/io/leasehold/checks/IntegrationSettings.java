package io.leasehold.checks;

import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Lists what an application can configure in the Spring Boot starter and the Hibernate module of one version.
final class IntegrationSettings {
    private static final String ANNOTATIONS = "org.springframework.boot.context.properties.";

    private IntegrationSettings() {
    }

    /// Returns entries such as `leasehold.cache.timeout Duration` and `hibernate.leasehold.strict`.
    static Set<String> of(List<Path> jars) throws IOException, ReflectiveOperationException {
        Set<String> found = new TreeSet<>();
        try (URLClassLoader classes = ApiComparison.loader(jars)) {
            Class<?> starter = classes.loadClass("io.leasehold.spring.LeaseholdAutoConfiguration");
            for (Class<?> properties : (Class<?>[]) valueOf(starter, "EnableConfigurationProperties")) {
                add((String) valueOf(properties, "ConfigurationProperties"), properties, found);
            }
            Class<?> hibernate = classes.loadClass("io.leasehold.hibernate.FactorySettings");
            for (Object name : (Set<?>) constant(hibernate, "KNOWN")) {
                found.add((String) constant(hibernate, "PREFIX") + name);
            }
        }
        return found;
    }

    private static void add(String name, Class<?> type, Set<String> found) {
        if (type.isRecord()) {
            for (RecordComponent component : type.getRecordComponents()) {
                add(name + "." + component.getName(), component.getType(), found);
            }
        } else {
            found.add(name + " " + type.getSimpleName());
        }
    }

    private static Object valueOf(Class<?> type, String annotation) throws ReflectiveOperationException {
        Class<? extends Annotation> kind = type.getClassLoader().loadClass(ANNOTATIONS + annotation).asSubclass(Annotation.class);
        return kind.getMethod("value").invoke(type.getAnnotation(kind));
    }

    private static Object constant(Class<?> type, String name) throws ReflectiveOperationException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(null);
    }
}
