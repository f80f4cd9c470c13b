package io.leasehold.rig;

import com.google.common.base.Throwables;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Calls the entry points that the product keeps for its own tests.
public final class TestEntryPoints {
    private TestEntryPoints() {
    }

    /// Calls the static method of this name that takes so many arguments.
    public static Object call(String type, String name, @Nullable Object... arguments) {
        try {
            Method method = Stream.of(Class.forName(type).getDeclaredMethods())
                    .filter(one -> one.getName().equals(name) && one.getParameterCount() == arguments.length).findAny().orElseThrow();
            method.setAccessible(true);
            return method.invoke(null, arguments);
        } catch (ReflectiveOperationException e) {
            Throwables.throwIfUnchecked(Objects.requireNonNullElse(e.getCause(), e));
            throw new LinkageError("cannot call " + type + "." + name, e);
        }
    }
}
