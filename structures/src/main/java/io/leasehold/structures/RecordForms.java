package io.leasehold.structures;

import com.google.common.base.Preconditions;
import com.google.common.base.Throwables;
import com.google.common.collect.Maps;
import com.google.common.reflect.TypeToken;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Derives the form of a record from the types of its components. Not thread-safe; the forms are.
final class RecordForms {
    /// Handles share their store only if their codecs are equal.
    private static final ClassValue<Codec<?>> CODECS = new ClassValue<>() {
        @Override
        protected Codec<?> computeValue(Class<?> type) {
            Form form = new RecordForms(false, false).record(TypeToken.of(type));
            return form.toCodec(form.digestName(type.getSimpleName()));
        }
    };
    private static final ClassValue<Codec<?>> EVOLVING_CODECS = evolvingCodecs(false);
    private static final ClassValue<Codec<?>> ORDERED_CODECS = evolvingCodecs(true);
    /// Records nest no deeper, in a value or in a type.
    static final int DEPTH_MAX = 64;

    /// The records whose forms are being derived, the outermost first. A component may refer to any of them.
    private final List<Enclosing> enclosing = new ArrayList<>();
    private final boolean isEvolving;
    private final boolean keepsOrder;
    /// Each component so far, with the names of those that lead to it, and its shape.
    private final SortedSet<String> paths = new TreeSet<>();
    private String path = "";

    private record Enclosing(TypeToken<?> type, AtomicReference<@Nullable Form> form) {
        Form finished() {
            return Objects.requireNonNull(form.get());
        }
    }

    /// How the components of a record lie in its bytes. The arrays hold their values in the order of declaration.
    interface Layout {
        void write(@Nullable Object[] values, CodecOutput out);

        @Nullable Object[] read(CodecInput in);
    }

    private record InOrder(List<Form> parts) implements Layout {
        @Override
        public void write(@Nullable Object[] values, CodecOutput out) {
            for (int i = 0; i < values.length; i++) {
                parts.get(i).writer().accept(values[i], out);
            }
        }

        @Override
        public @Nullable Object[] read(CodecInput in) {
            @Nullable Object[] values = new Object[parts.size()];
            for (int i = 0; i < values.length; i++) {
                values[i] = parts.get(i).reader().apply(in);
            }
            return values;
        }
    }

    private RecordForms(boolean isEvolving, boolean keepsOrder) {
        this.isEvolving = isEvolving;
        this.keepsOrder = keepsOrder;
    }

    private static ClassValue<Codec<?>> evolvingCodecs(boolean keepsOrder) {
        return new ClassValue<>() {
            @Override
            protected Codec<?> computeValue(Class<?> type) {
                RecordForms forms = new RecordForms(true, keepsOrder);
                Form form = forms.record(TypeToken.of(type));
                return StandardCodecs.Evolving.of(new Form("evolving:" + type.getSimpleName(), form.writer(), form.reader(),
                        (stored, next) -> hasUnknown(form, stored) ? form.keep(stored, next) : next), forms.paths.toString());
            }
        };
    }

    /// Whether `stored` has components that this release does not know. Most values have none, and one decoding shows that.
    private static boolean hasUnknown(Form form, byte[] stored) {
        CodecInput in = Form.inputOf(stored);
        Object _ = form.reader().apply(in);
        return in.hasUnknown;
    }

    static <R extends Record> Codec<R> codecOf(Class<R> type) {
        return derived(type, CODECS);
    }

    static <R extends Record> Codec<R> evolvingCodecOf(Class<R> type, boolean keepsOrder) {
        return derived(type, keepsOrder ? ORDERED_CODECS : EVOLVING_CODECS);
    }

    @SuppressWarnings("unchecked") // The codec was derived from that class.
    private static <R extends Record> Codec<R> derived(Class<R> type, ClassValue<Codec<?>> codecs) {
        Preconditions.checkArgument(type.isRecord(), "%s is no record", type.getName());
        return (Codec<R>) codecs.get(type);
    }

    private Form of(TypeToken<?> type, String place) {
        Class<?> raw = type.getRawType();
        Form scalar = ScalarForms.of(raw);
        if (scalar != null) {
            return raw.isPrimitive() ? scalar : scalar.nullable();
        }
        if (raw.isEnum()) {
            return constant(raw).nullable();
        }
        if (raw.isRecord()) {
            return record(type).nullable();
        }
        if (raw.isArray()) {
            return array(raw.componentType(), of(Objects.requireNonNull(type.getComponentType()), place)).nullable();
        }
        if (raw == List.class || raw == Set.class) {
            Form element = argument(type, 0, place);
            return (raw == List.class ? element.list() : element.set()).nullable();
        }
        if (raw == Map.class) {
            return argument(type, 0, place).mapTo(argument(type, 1, place)).nullable();
        }
        Preconditions.checkArgument(raw == Optional.class, "%s has the type %s, which a record's codec cannot store. It takes primitives,"
                + " strings, numbers, UUIDs, java.time, enums, records, arrays, List, Set, Map and Optional", place, type);
        Form value = argument(type, 0, place);
        return Form.of("optional<" + value.shape() + ">", Optional.class, (optional, out) -> value.writer().accept(orNull(optional), out),
                in -> Optional.ofNullable(value.reader().apply(in))).keeping(value.keeper()).nullable();
    }

    private static @Nullable Object orNull(Optional<?> optional) {
        return optional.orElse(null);
    }

    private Form argument(TypeToken<?> type, int position, String place) {
        Type argument = type.resolveType(type.getRawType().getTypeParameters()[position]).getType();
        Preconditions.checkArgument(!(argument instanceof TypeVariable<?> || argument instanceof WildcardType),
                "%s has the type %s, which must say exactly what it holds", place, type);
        return of(TypeToken.of(argument), place);
    }

    /// By name, so constants may be added and reordered.
    private Form constant(Class<?> type) {
        Map<String, ? extends Enum<?>> byName = Maps.uniqueIndex(
                Stream.of(type.getEnumConstants()).<Enum<?>>map(one -> (Enum<?>) one).toList(), Enum::name);
        String shape = isEvolving ? "enum" : "enum " + type.getSimpleName();
        return Form.of(shape, Object.class, (value, out) -> out.putString(((Enum<?>) type.cast(value)).name()),
                in -> {
                    String name = ScalarForms.getText(in);
                    Preconditions.checkArgument(byName.containsKey(name), "%s has no constant %s", type.getName(), name);
                    return Objects.requireNonNull(byName.get(name));
                });
    }

    private static Form array(Class<?> component, Form element) {
        Form list = element.list();
        return Form.of(element.shape() + "[]", Object.class, (array, out) -> list.writer()
                .accept(IntStream.range(0, Array.getLength(array)).mapToObj(i -> Array.get(array, i)).toList(), out), in -> {
                    List<?> elements = (List<?>) Objects.requireNonNull(list.reader().apply(in));
                    Object array = Array.newInstance(component, elements.size());
                    IntStream.range(0, elements.size()).forEach(i -> Array.set(array, i, elements.get(i)));
                    return array;
                }).keeping(list.keeper());
    }

    private Form record(TypeToken<?> type) {
        for (int depth = 0; depth < enclosing.size(); depth++) {
            Enclosing outer = enclosing.get(depth);
            if (outer.type.equals(type)) {
                return new Form(isEvolving ? TaggedComponents.SHAPE : "^" + depth,
                        (value, out) -> outer.finished().writer().accept(value, out),
                        in -> outer.finished().reader().apply(in),
                        isEvolving ? (stored, next) -> outer.finished().keep(stored, next) : null);
            }
        }
        Preconditions.checkArgument(enclosing.size() < DEPTH_MAX, "the records in %s nest deeper than %s", type.getRawType(), DEPTH_MAX);
        enclosing.add(new Enclosing(type, new AtomicReference<>()));
        Class<?> raw = type.getRawType();
        StringJoiner shape = new StringJoiner(",", "{", "}");
        List<Method> accessors = new ArrayList<>();
        List<Form> parts = new ArrayList<>();
        String ownPath = path;
        for (RecordComponent component : raw.getRecordComponents()) {
            path = ownPath + "." + component.getName();
            accessors.add(opened(component.getAccessor(), raw));
            parts.add(of(type.resolveType(component.getGenericType()), raw.getSimpleName() + "." + component.getName()));
            shape.add(component.getName() + ":" + parts.getLast().shape());
            paths.add(path + ":" + parts.getLast().shape());
        }
        path = ownPath;
        Constructor<?> canonical = opened(canonicalConstructor(raw), raw);
        Layout layout = isEvolving ? new TaggedComponents(type, parts, keepsOrder) : new InOrder(parts);
        Form form = Form.of(isEvolving ? TaggedComponents.SHAPE : shape.toString(), Object.class,
                (value, out) -> write(value, accessors, layout, out), in -> read(canonical, layout, in))
                .keeping(layout instanceof TaggedComponents tagged ? tagged::keepUnknown : null);
        enclosing.removeLast().form.set(form);
        return form;
    }

    private static Constructor<?> canonicalConstructor(Class<?> type) {
        try {
            return type.getDeclaredConstructor(Stream.of(type.getRecordComponents()).map(RecordComponent::getType)
                    .toArray(Class<?>[]::new));
        } catch (NoSuchMethodException e) {
            throw new AssertionError("every record has a canonical constructor", e);
        }
    }

    private static <T extends AccessibleObject> T opened(T member, Class<?> type) {
        Preconditions.checkArgument(member.trySetAccessible(), "%s is not accessible; add `opens %s to io.leasehold.structures;` to its"
                + " module", type.getName(), type.getPackageName());
        return member;
    }

    private static void write(Object value, List<Method> accessors, Layout layout, CodecOutput out) {
        Preconditions.checkArgument(++out.depth <= DEPTH_MAX, "the value has records nested deeper than %s", DEPTH_MAX);
        @Nullable Object[] components = new Object[accessors.size()];
        try {
            for (int i = 0; i < components.length; i++) {
                components[i] = accessors.get(i).invoke(value);
            }
        } catch (ReflectiveOperationException e) {
            throw unwrapped(e);
        }
        layout.write(components, out);
        out.depth--;
    }

    private static Object read(Constructor<?> canonical, Layout layout, CodecInput in) {
        Preconditions.checkArgument(++in.depth <= DEPTH_MAX, "records are nested deeper than %s", DEPTH_MAX);
        @Nullable Object[] components = layout.read(in);
        in.depth--;
        try {
            return canonical.newInstance(components);
        } catch (ReflectiveOperationException e) {
            throw unwrapped(e);
        }
    }

    private static RuntimeException unwrapped(ReflectiveOperationException failure) {
        if (failure instanceof InvocationTargetException thrown) {
            Throwables.throwIfUnchecked(thrown.getTargetException());
        }
        return new IllegalStateException(failure);
    }
}
