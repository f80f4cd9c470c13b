package io.leasehold.integration.internal;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;

/// Replaces Hibernate's proxies and persistent collections with plain objects. It finds their classes by name, since the application may
/// have any release of Hibernate, or none.
final class HibernateObjects {
    private static final String PROXY = "org.hibernate.proxy.HibernateProxy";
    private static final String COLLECTIONS = "org.hibernate.collection.spi";

    private HibernateObjects() {
    }

    /// Returns the entity of a proxy, which Hibernate may have to load, and any other object as it is.
    static Object entityOf(Object object) {
        for (Class<?> type : object.getClass().getInterfaces()) {
            if (type.getName().equals(PROXY)) {
                return call(() -> Class.forName("org.hibernate.Hibernate", true, type.getClassLoader()).getMethod("unproxy", Object.class)
                        .invoke(null, object));
            }
        }
        return object;
    }

    static boolean isCollection(Object object) {
        return (object instanceof Collection || object instanceof Map) && object.getClass().getPackageName().equals(COLLECTIONS);
    }

    /// Returns the elements in a collection of the JDK, or else an unloaded collection, which throws as a detached one does. Hibernate's
    /// own would take its owner along, and a snapshot of the elements.
    static Object detached(Object collection) {
        if (!Boolean.TRUE.equals(call(() -> collection.getClass().getMethod("wasInitialized").invoke(collection)))) {
            return call(() -> collection.getClass().getConstructor().newInstance());
        }
        return switch (collection) {
            case SortedSet<?> set -> new TreeSet<>(set);
            case Set<?> set -> new LinkedHashSet<>(set);
            case SortedMap<?, ?> map -> new TreeMap<>(map);
            case Map<?, ?> map -> new LinkedHashMap<>(map);
            default -> new ArrayList<>((Collection<?>) collection);
        };
    }

    private static Object call(Callable<Object> reflection) {
        try {
            return reflection.call();
        } catch (Exception e) {
            throw new IllegalArgumentException(Objects.requireNonNullElse(e.getCause(), e));
        }
    }
}
