package io.leasehold.integration.internal;

import com.google.common.base.Preconditions;
import com.google.common.collect.Sets;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.io.OutputStream;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.nio.charset.Charset;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Turns the values of an application into bytes and back. Thread-safe.
///
/// It is Java serialization with [ClassDescriptions], and a listed record or bean need not be `Serializable`. A writer reads its bytes
/// back, so that it stores nothing that readers refuse.
public final class ObjectValues {
    static final String PARTS = Parts.class.getName();

    /// The JDK's values and collections. None of them runs code that the bytes choose.
    private static final String JDK = "java.lang.* java.util.* java.util.concurrent.* java.util.concurrent.atomic.* java.math.* java.time.*"
            + " java.util.concurrent.locks.* java.time.chrono.* java.time.temporal.* java.time.zone.* java.sql.* java.text.*"
            + " java.util.regex.Pattern sun.util.calendar.ZoneInfo sun.util.BuddhistCalendar java.net.URI java.net.URL java.net.InetAddress"
            + " java.net.Inet4Address java.net.Inet6Address java.net.InetSocketAddress java.net.SocketAddress java.io.File"
            + " java.io.Serializable java.io.IOException java.security.Principal java.security.cert.Certificate$CertificateRep"
            + " javax.security.auth.x500.X500Principal ";
    /// The JDK's values that are not `Serializable`, by the names of their [Parts]. Each has one text, or none if it is empty.
    private static final Map<String, Function<Stream<String>, Object>> PRINTED = Map.of(
            "OptionalInt", text -> text.mapToInt(Integer::parseInt).findAny(),
            "OptionalLong", text -> text.mapToLong(Long::parseLong).findAny(),
            "OptionalDouble", text -> text.mapToDouble(Double::parseDouble).findAny(),
            "Charset", text -> Charset.forName(text.findAny().orElseThrow()),
            "Path", text -> Path.of(text.findAny().orElseThrow()));
    private static final int DEPTH_MAX = 32;
    private static final String OPTIONAL = "Optional";

    private final ListedClasses own;
    private final ListedClasses serializable;
    /// Holds only classes that have passed the check and were found.
    private final Map<String, Class<?>> loaded = new ConcurrentHashMap<>();
    private final ClassDescriptions descriptions = new ClassDescriptions(this::check);
    private final StreamGraph.Classes classes;
    private final ImmutableValues immutables = new ImmutableValues();

    /// What a stream has in place of an object that is not `Serializable`.
    private static final class Parts implements Serializable {
        private static final long serialVersionUID = 1;

        private final String signature;
        @SuppressWarnings("serial") // The stream replaces what is not serializable.
        private final @Nullable Object[] values;

        Parts(String signature, @Nullable Object[] values) {
            this.signature = signature;
            this.values = values;
        }
    }

    /// @param own the application's classes, as [ListedClasses] takes them
    /// @param libraries further classes, which must be `Serializable`
    public ObjectValues(String own, String libraries, ClassLoader loader) {
        this.own = new ListedClasses(own, loader);
        serializable = new ListedClasses(JDK + PARTS + " " + libraries, loader);
        classes = new StreamGraph.Classes(this::load, name -> !serializable.has(name));
    }

    /// Returns the stored form.
    ///
    /// @throws IllegalArgumentException with the reason why the value cannot be stored
    public byte[] encode(@Nullable Object value) {
        Set<Object> acyclic = Sets.newIdentityHashSet();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        write(value, bytes, plain -> {
            requireNoCycle(plain, acyclic, 0);
            return partsOf(plain);
        });
        byte[] stored = bytes.toByteArray();
        if (!(value instanceof String)) {
            read(stored);
        }
        return stored;
    }

    /// A reader makes an object from its parts, so a reference back to it would lead to the [Parts].
    private void requireNoCycle(Object plain, Set<Object> acyclic, int depth) {
        Preconditions.checkArgument(depth <= DEPTH_MAX, "%s refers to itself, or nests deeper than %s; make it Serializable",
                plain.getClass().getName(), DEPTH_MAX);
        if (!acyclic.contains(plain)) {
            List<Object> inner = new ArrayList<>();
            write(partsOf(plain).values, OutputStream.nullOutputStream(), part -> {
                inner.add(part);
                return null;
            });
            inner.forEach(part -> requireNoCycle(part, acyclic, depth + 1));
            acyclic.add(plain);
        }
    }

    private Parts partsOf(Object plain) {
        return switch (plain) {
            case Optional<?> optional -> new Parts(OPTIONAL, optional.stream().toArray());
            case OptionalInt number -> printed("OptionalInt", number.stream().boxed());
            case OptionalLong number -> printed("OptionalLong", number.stream().boxed());
            case OptionalDouble number -> printed("OptionalDouble", number.stream().boxed());
            case Charset charset -> printed("Charset", Stream.of(charset.name()));
            case Path path when path.getFileSystem().equals(FileSystems.getDefault()) -> printed("Path", Stream.of(path));
            default -> {
                own.check(plain.getClass().getName());
                ClassFields type = ClassFields.of(plain.getClass());
                yield new Parts(type.signature, type.valuesOf(plain));
            }
        };
    }

    private static Parts printed(String name, Stream<?> value) {
        return new Parts(name, value.map(String::valueOf).toArray());
    }

    private void write(@Nullable Object value, OutputStream to, Function<Object, @Nullable Object> onPlain) {
        try (Output out = new Output(to, onPlain)) {
            out.writeObject(value);
        } catch (IllegalArgumentException e) {
            throw e;
        } catch (IOException | RuntimeException | StackOverflowError e) {
            throw new IllegalArgumentException(e.toString(), e);
        }
    }

    /// Returns a copy of the value, which callers share only if it is immutable.
    ///
    /// @throws IllegalArgumentException if the bytes are malformed, name a class that is not listed, or come from another form of a class
    public @Nullable Object decode(byte[] bytes) {
        return immutables.get(bytes, this::read);
    }

    private @Nullable Object read(byte[] bytes) {
        try {
            return CheckedInput.read(bytes, classes, (_, _) -> { }, part -> part instanceof Parts parts ? join(parts) : part, descriptions);
        } catch (RuntimeException | LinkageError e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private void check(ObjectStreamClass stored) {
        Class<?> type = load(stored.getName());
        // Java serialization would give a new component of a record the value null.
        Preconditions.checkArgument(!type.isRecord() || stored.getFields().length == 0 || componentsOf(type).equals(
                Stream.of(stored.getFields()).map(ObjectStreamField::getName).collect(Collectors.toSet())),
                "%s was stored with other components", type.getName());
    }

    private static Set<String> componentsOf(Class<?> type) {
        return ClassFields.of(type).fields.stream().map(Field::getName).collect(Collectors.toSet());
    }

    private Class<?> load(String name) {
        Class<?> type = loaded.get(name);
        if (type == null) {
            CheckedInput.elementClass(name).filter(element -> !serializable.has(element)).ifPresent(own::check);
            type = own.loadTrusted(name);
            loaded.put(name, type);
        }
        return type;
    }

    private Object join(Parts parts) {
        if (parts.signature.equals(OPTIONAL)) {
            return Optional.ofNullable(parts.values.length == 0 ? null : parts.values[0]);
        }
        Function<Stream<String>, Object> parser = PRINTED.get(parts.signature);
        if (parser != null) {
            return parser.apply(Stream.of(parts.values).map(String.class::cast));
        }
        String name = parts.signature.substring(0, parts.signature.indexOf(' '));
        own.check(name);
        Class<?> type = load(name);
        // A serializable class may check its state as it reads it.
        Preconditions.checkArgument(!Serializable.class.isAssignableFrom(type) && ClassFields.of(type).signature.equals(parts.signature),
                "%s was stored with other fields", name);
        return ClassFields.of(type).create(parts.values);
    }

    private final class Output extends ObjectOutputStream {
        private final Function<Object, @Nullable Object> onPlain;

        Output(OutputStream out, Function<Object, @Nullable Object> onPlain) throws IOException {
            super(out);
            this.onPlain = onPlain;
            enableReplaceObject(true);
        }

        @Override
        protected void writeClassDescriptor(ObjectStreamClass description) throws IOException {
            ClassDescriptions.write(description, this);
        }

        @Override
        protected void annotateClass(Class<?> type) {
            Class<?> _ = load(type.getName());
        }

        @Override
        protected void annotateProxyClass(Class<?> type) {
            throw new IllegalArgumentException("it holds a proxy");
        }

        @Override
        protected @Nullable Object replaceObject(@Nullable Object part) {
            if (part != null && HibernateObjects.isCollection(part)) {
                return HibernateObjects.detached(part);
            }
            if (part == null || part instanceof Serializable) {
                return part;
            }
            boolean isView = part.getClass().getPackageName().startsWith("java.util");
            return switch (part) {
                case Set<?> set when isView -> new LinkedHashSet<>(set);
                case Collection<?> collection when isView -> new ArrayList<>(collection);
                case Map<?, ?> map when isView -> new LinkedHashMap<>(map);
                case Map.Entry<?, ?> entry when isView -> new AbstractMap.SimpleImmutableEntry<>(entry);
                default -> onPlain.apply(part);
            };
        }
    }
}
