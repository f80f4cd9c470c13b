package io.leasehold.integration.internal;

import com.google.common.base.Preconditions;
import com.google.common.base.Suppliers;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.objenesis.ObjenesisStd;
import org.objenesis.instantiator.ObjectInstantiator;

/// Takes the records and beans of one class apart, and puts them together. Immutable.
///
/// It sees the fields that are neither static nor transient. A bean comes into being without a constructor.
final class ClassFields {
    private static final ClassValue<ClassFields> OF_CLASS = new ClassValue<>() {
        @Override
        protected ClassFields computeValue(Class<?> type) {
            return new ClassFields(type);
        }
    };

    final List<Field> fields;
    /// The class's name, and the names and types of the fields.
    final String signature;
    private final @Nullable Constructor<?> canonical;
    private final Supplier<ObjectInstantiator<?>> blanks;

    private ClassFields(Class<?> type) {
        Preconditions.checkArgument(!type.isHidden(), "it holds a lambda");
        List<Field> all = new ArrayList<>();
        try {
            if (type.isRecord()) {
                for (RecordComponent component : type.getRecordComponents()) {
                    all.add(type.getDeclaredField(component.getName()));
                }
                canonical = type.getDeclaredConstructor(all.stream().map(Field::getType).toArray(Class<?>[]::new));
                canonical.setAccessible(true);
            } else {
                canonical = null;
                for (Class<?> level = type; level != null; level = level.getSuperclass()) {
                    requireOpen(level);
                    Stream.of(level.getDeclaredFields()).filter(ClassFields::isState).sorted(Comparator.comparing(Field::getName))
                            .forEach(all::add);
                }
            }
            all.forEach(field -> field.setAccessible(true));
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            throw new IllegalArgumentException("the fields of " + type.getName() + " cannot be read: " + e.getMessage(), e);
        }
        fields = List.copyOf(all);
        signature = all.stream().map(field -> field.getName() + ":" + field.getGenericType().getTypeName())
                .collect(Collectors.joining(",", type.getName() + " ", ""));
        blanks = Suppliers.memoize(() -> new ObjenesisStd(false).getInstantiatorOf(type));
    }

    /// @throws IllegalArgumentException if the class hides its state
    static ClassFields of(Class<?> type) {
        return OF_CLASS.get(type);
    }

    /// A class of the JDK may keep all its state in transient fields, and would seem to have none.
    private static void requireOpen(Class<?> level) {
        Preconditions.checkArgument(level.getModule().isOpen(level.getPackageName(), ClassFields.class.getModule())
                || Stream.of(level.getDeclaredFields()).allMatch(field -> Modifier.isStatic(field.getModifiers())),
                "the fields of %s cannot be read", level.getName());
    }

    private static boolean isState(Field field) {
        return !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers());
    }

    @Nullable Object[] valuesOf(Object object) {
        @Nullable Object[] values = new Object[fields.size()];
        try {
            for (int i = 0; i < values.length; i++) {
                values[i] = fields.get(i).get(object);
            }
        } catch (IllegalAccessException e) {
            throw new IllegalArgumentException(e);
        }
        return values;
    }

    Object create(@Nullable Object[] values) {
        Preconditions.checkArgument(values.length == fields.size(), "the number of fields is wrong");
        try {
            if (canonical != null) {
                return canonical.newInstance(values);
            }
            Object bean = blanks.get().newInstance();
            for (int i = 0; i < values.length; i++) {
                fields.get(i).set(bean, values[i]);
            }
            return bean;
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(Objects.requireNonNullElse(e.getCause(), e));
        }
    }
}
