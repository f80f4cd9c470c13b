package io.leasehold.jcache;

import io.leasehold.integration.internal.ListedClasses;
import java.lang.reflect.Field;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The two classes that Spring puts into a cache, reached without a dependency on it.
///
/// Java serialization would need each argument of a method to be `Serializable`, and give equal keys different bytes.
final class SpringTypes {
    private static final String KEY = "org.springframework.cache.interceptor.SimpleKey";
    private static final String NULL_VALUE = "org.springframework.cache.support.NullValue";

    private SpringTypes() {
    }

    static boolean isKey(Object value) {
        return value.getClass().getName().equals(KEY);
    }

    static boolean isNullValue(Object value) {
        return value.getClass().getName().equals(NULL_VALUE);
    }

    static Object[] argumentsOf(Object key) {
        try {
            // It has no accessor, but the field's name is part of its serialized form.
            Field arguments = key.getClass().getDeclaredField("params");
            arguments.setAccessible(true);
            return (Object[]) arguments.get(key);
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    static Object key(ListedClasses classes, List<@Nullable Object> arguments) {
        try {
            return classes.loadTrusted(KEY).getConstructor(Object[].class).newInstance((Object) arguments.toArray());
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    static Object nullValue(ListedClasses classes) {
        try {
            return classes.loadTrusted(NULL_VALUE).getField("INSTANCE").get(null);
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    private static IllegalArgumentException unsupported(ReflectiveOperationException cause) {
        return new IllegalArgumentException("this release of Spring is not supported: " + cause, cause);
    }
}
