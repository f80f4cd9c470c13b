package io.leasehold.jcache;

import com.google.common.base.Preconditions;
import com.google.common.collect.Streams;
import io.leasehold.integration.internal.CheckedInput;
import io.leasehold.integration.internal.ListedClasses;
import io.leasehold.structures.Codec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.io.OutputStream;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Java serialization of listed classes. A writer checks the list too, so that it stores no class that readers refuse. Thread-safe.
final class Serialization {
    /// What the JDK writes in place of the values of `java.time`, and of its unmodifiable collections.
    private static final String TIME_FORM = "java.time.Ser";
    private static final String COLLECTION_FORM = "java.util.CollSer";
    /// The types that any cache holds without a list, and the supertypes that a stream names with them.
    private static final Set<String> BUILT_IN = Streams.concat(Codec.scalars().keySet().stream().map(Class::getName),
            Stream.of(TIME_FORM, "java.lang.Object", "java.lang.Number", "java.lang.Enum", "java.io.Serializable"))
            .collect(Collectors.toUnmodifiableSet());

    private final ListedClasses classes;
    private final boolean isKey;

    Serialization(ListedClasses classes, boolean isKey) {
        this.classes = classes;
        this.isKey = isKey;
    }

    byte[] write(Object value) {
        return write(value, isKey);
    }

    private byte[] write(Object value, boolean isCanonical) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Output out = new Output(bytes, isCanonical)) {
            out.writeObject(value);
        } catch (IOException e) {
            throw new IllegalArgumentException(e.toString(), e);
        }
        return bytes.toByteArray();
    }

    Object read(byte[] bytes) {
        return read(bytes, (_, _) -> { });
    }

    /// Whether the stream has a field that this release's class lacks.
    boolean hasUnknownFields(byte[] bytes) {
        Set<String> unknown = new HashSet<>();
        Object _ = read(bytes, (stored, type) -> Stream.of(stored.getFields()).map(ObjectStreamField::getName)
                .filter(name -> ObjectStreamClass.lookupAny(type).getField(name) == null).forEach(unknown::add));
        return !unknown.isEmpty();
    }

    private Object read(byte[] bytes, BiConsumer<ObjectStreamClass, Class<?>> onClass) {
        return Objects.requireNonNull(CheckedInput.read(bytes, name -> {
            check(name);
            return classes.loadTrusted(name);
        }, onClass), "it is null");
    }

    private void check(String name) {
        CheckedInput.elementClass(name).filter(element -> !BUILT_IN.contains(element)).ifPresent(classes::check);
    }

    private final class Output extends ObjectOutputStream {
        private final boolean isCanonical;
        private final Map<List<Object>, Object> firstOfEquals = new HashMap<>();

        Output(OutputStream out, boolean isCanonical) throws IOException {
            super(out);
            this.isCanonical = isCanonical;
            enableReplaceObject(true);
        }

        @Override
        protected void annotateClass(Class<?> type) {
            check(type.getName());
        }

        @Override
        protected void annotateProxyClass(Class<?> type) {
            throw new IllegalArgumentException("it holds a proxy");
        }

        /// A stream shows which parts are the same object, in which equal keys may differ. So all equal parts become the same.
        @Override
        protected @Nullable Object replaceObject(@Nullable Object part) {
            if (part == null) {
                return null;
            }
            Class<?> type = part.getClass();
            // The stream would try to write its own exception, and report that as not listed.
            Preconditions.checkArgument(part instanceof Serializable, "%s has no codec and is not Serializable", type.getName());
            if (!isCanonical) {
                return part;
            }
            Preconditions.checkArgument(!(part instanceof Collection || part instanceof Map || type.getName().equals(COLLECTION_FORM)),
                    "a serialized key cannot hold a collection, because equal ones differ in their bytes; use a record");
            boolean lacksEquals = type.isArray() || type.getName().equals(TIME_FORM);
            Object content = lacksEquals ? ByteBuffer.wrap(Serialization.this.write(part, false)) : part;
            return firstOfEquals.computeIfAbsent(List.of(type, content), _ -> part);
        }
    }
}
