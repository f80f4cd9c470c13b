package io.leasehold.checks;

import com.google.common.reflect.TypeToken;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds the methods and constructors that a type has gained under a name that it had, including inherited ones.
///
/// Old binaries link as before, so japicmp accepts them, but any of them can break old source. A second method makes a reference to the
/// first inexact (JLS 15.13.1), and a new arity fits further functional interfaces. With the same arity, `null`, a lambda or a boxed number
/// may fit both.
final class Overloads {
    static final String CONSTRUCTOR = "new";

    private record Signature(String name, List<Class<?>> parameters) {
    }

    private Overloads() {
    }

    /// Returns entries such as `Job.renew(Duration)` and `new Relay(int)`.
    ///
    /// @param isGuarded takes the name of an old method, or [#CONSTRUCTOR]
    static List<String> added(Class<?> old, Class<?> current, Predicate<String> isGuarded) {
        List<Signature> before = signaturesOf(old);
        Set<String> names = before.stream().map(Signature::name).collect(Collectors.toSet());
        // The two versions of a parameter's class have different loaders, so only their names are equal.
        Set<String> known = before.stream().map(Signature::toString).collect(Collectors.toSet());
        String type = old.getCanonicalName().substring(old.getPackageName().length() + 1);
        return signaturesOf(current).stream()
                .filter(one -> names.contains(one.name) && !known.contains(one.toString()) && isGuarded.test(one.name))
                .map(one -> (one.name.equals(CONSTRUCTOR) ? "new " + type : type + "." + one.name)
                        + one.parameters.stream().map(Class::getSimpleName).collect(Collectors.joining(", ", "(", ")"))).toList();
    }

    static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    /// Type arguments are filled in, so that an overriding method has the signature of the one that it overrides.
    private static List<Signature> signaturesOf(Class<?> type) {
        TypeToken<?> context = TypeToken.of(type);
        Stream<Method> methods = Stream.<Class<?>>concat(context.getTypes().rawTypes().stream(), Stream.of(Object.class))
                .flatMap(owner -> Stream.of(owner.getDeclaredMethods())
                        .filter(method -> owner == type || !owner.isInterface() || !Modifier.isStatic(method.getModifiers())));
        return Stream.<Executable>concat(methods, Stream.of(type.getDeclaredConstructors()))
                .filter(member -> isVisible(member.getModifiers()) && !member.isSynthetic())
                .map(member -> new Signature(member instanceof Method ? member.getName() : CONSTRUCTOR,
                        Stream.of(member.getGenericParameterTypes())
                                .<Class<?>>map(one -> one instanceof Class<?> plain ? plain : context.resolveType(one).getRawType())
                                .toList())).toList();
    }
}
