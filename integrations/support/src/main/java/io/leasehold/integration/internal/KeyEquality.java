package io.leasehold.integration.internal;

import com.google.common.base.Defaults;
import com.google.common.base.Preconditions;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.net.Inet4Address;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds out whether the text of a part of a key says what its `equals` does. Each check throws `IllegalArgumentException` if it does not.
///
/// A copy that has only what the text shows must be equal to the part, so unequal keys never get one text. The converse cannot be proved.
/// The checks try the usual ways in which an `equals` is lenient.
final class KeyEquality {
    private static final ClassValue<Method> EQUALS = new ClassValue<>() {
        @Override
        protected Method computeValue(Class<?> type) {
            try {
                return type.getMethod("equals", Object.class);
            } catch (NoSuchMethodException e) {
                throw new LinkageError("every class has it", e);
            }
        }
    };
    private static final Pattern LOWER_ESCAPE = Pattern.compile("%\\p{XDigit}?[a-f]");

    private KeyEquality() {
    }

    /// Whether an object is equal only to itself.
    static boolean isByIdentity(Object part) {
        return EQUALS.get(part.getClass()).getDeclaringClass() == Object.class;
    }

    static boolean areEqual(Object part, Object copy) {
        try {
            return part.equals(copy);
        } catch (RuntimeException _) {
            return false;
        }
    }

    /// Checks a list, a set or a map, whose text has only its elements.
    @SuppressWarnings("UndefinedEquals") // That is the question.
    static void checkCollection(Object part) {
        Preconditions.checkArgument(part.getClass().getModule() == Object.class.getModule() || areEqual(part, switch (part) {
            case List<?> list -> new ArrayList<>(list);
            case Set<?> set -> new HashSet<>(set);
            default -> new HashMap<>((Map<?, ?>) part);
        }), "%s compares more than its elements", part.getClass().getName());
    }

    /// Checks a value of the JDK, whose text is its `toString`. Of equal values with several texts, only one passes.
    static void checkPrinted(Object value) {
        Preconditions.checkArgument(switch (value) {
            case Number number -> !isByIdentity(number);
            case URI uri -> isLowerCase(uri.getScheme()) && isLowerCase(uri.getHost()) && !LOWER_ESCAPE.matcher(uri.toString()).find();
            case Inet4Address address -> address.toString().startsWith("/");
            case Locale locale -> !locale.toString().isEmpty() || locale.equals(Locale.ROOT);
            default -> true;
        }, "the text of this %s does not say what it is equal to", value.getClass().getName());
    }

    private static boolean isLowerCase(@Nullable String text) {
        return text == null || text.equals(text.toLowerCase(Locale.ROOT));
    }

    /// Checks a record or a bean, whose text has `values` for its fields.
    static void checkFields(Object part, @Nullable Object[] values) {
        Method equals = EQUALS.get(part.getClass());
        // The `equals` that the compiler generates for a record is final, and compares just the components.
        if (part instanceof Record && Modifier.isFinal(equals.getModifiers())) {
            return;
        }
        String name = part.getClass().getName();
        ClassFields type = ClassFields.of(part.getClass());
        Preconditions.checkArgument(isEqualWith(part, type, values), "%s compares more than its fields that are not transient", name);
        Class<?> parent = equals.getDeclaringClass();
        Preconditions.checkArgument(parent == part.getClass() || Modifier.isAbstract(parent.getModifiers())
                || !isEqualWith(part, ClassFields.of(parent), ClassFields.of(parent).valuesOf(part)), "%s is equal to a %s", name,
                parent.getName());
        for (int i = 0; i < values.length; i++) {
            for (Object variant : variantsOf(values[i], part instanceof Record ? type.fields.get(i).getType() : null)) {
                @Nullable Object[] others = values.clone();
                others[i] = variant;
                Preconditions.checkArgument(Objects.equals(variant, values[i]) || !isEqualWith(part, type, others),
                        "%s is equal to one with another %s", name, type.fields.get(i).getName());
            }
        }
    }

    /// @param component its type, if the text has it even though `equals` may ignore it
    private static List<@Nullable Object> variantsOf(@Nullable Object value, @Nullable Class<?> component) {
        List<@Nullable Object> variants = new ArrayList<>();
        switch (value) {
            case String text -> Collections.addAll(variants, text.toLowerCase(Locale.ROOT), text.toUpperCase(Locale.ROOT), text + " ");
            case BigDecimal number -> variants.add(number.setScale(number.scale() + 1));
            case List<?> list -> variants.add(new ArrayList<>(list.reversed()));
            case null, default -> { }
        }
        if (component != null) {
            variants.add(Defaults.defaultValue(component));
        }
        return variants;
    }

    private static boolean isEqualWith(Object part, ClassFields type, @Nullable Object[] values) {
        try {
            return areEqual(part, type.create(values));
        } catch (IllegalArgumentException _) {
            // No object has these values.
            return false;
        }
    }
}
