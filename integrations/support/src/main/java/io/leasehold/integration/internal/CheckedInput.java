package io.leasehold.integration.internal;

import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.net.URL;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Deserializes bytes that anybody may have written. It loads no class by itself, and bounds its work and the depth and the memory of the
/// result.
public final class CheckedInput extends ObjectInputStream {
    static final int DEPTH_MAX = 500;
    /// An element takes at least a byte, but a hash table asks for up to so many slots for each.
    private static final int SLOTS_PER_BYTE = 8;
    private static final Pattern ARRAY = Pattern.compile("\\[+(?:L(.+);|[ZBCSIJFD])");

    private final Source source;
    private final StreamGraph.Classes classes;
    private final BiConsumer<ObjectStreamClass, Class<?>> onClass;
    private final UnaryOperator<@Nullable Object> resolver;
    /// `null` if the stream describes its classes in Java's standard form.
    private final @Nullable ClassDescriptions descriptions;
    /// The array elements that the stream may still allocate, over all arrays. It allocates an array before it reads the elements, so with
    /// a limit for each array, nested arrays could all claim the same bytes.
    private long slotsLeft;
    private boolean isGraphChecked;

    /// The stream reads byte by byte, and the JDK's source would take a lock for each.
    private static final class Source extends InputStream {
        final byte[] bytes;
        int end;
        private int at;

        Source(byte[] bytes) {
            this.bytes = bytes;
            end = bytes.length;
        }

        @Override
        public int read() {
            return at < end ? Byte.toUnsignedInt(bytes[at++]) : -1;
        }

        @Override
        public int read(byte[] into, int from, int length) {
            int count = Math.min(length, available());
            System.arraycopy(bytes, at, into, from, count);
            at += count;
            return count == 0 && length > 0 ? -1 : count;
        }

        @Override
        public int available() {
            return Math.max(0, end - at);
        }
    }

    private CheckedInput(Source source, StreamGraph.Classes classes, BiConsumer<ObjectStreamClass, Class<?>> onClass,
            UnaryOperator<@Nullable Object> resolver, @Nullable ClassDescriptions descriptions) throws IOException {
        super(source);
        this.source = source;
        this.classes = classes;
        this.onClass = onClass;
        this.resolver = resolver;
        this.descriptions = descriptions;
        slotsLeft = (long) SLOTS_PER_BYTE * source.bytes.length;
        enableResolveObject(true);
        // The JVM's own filter stays in force.
        setObjectInputFilter(ObjectInputFilter.merge(this::limit, getObjectInputFilter()));
    }

    /// Returns the first object.
    ///
    /// @param load loads a class, or refuses it by throwing
    /// @param onClass sees each class with its stored description
    /// @throws IllegalArgumentException if the bytes are malformed
    public static @Nullable Object read(byte[] bytes, Function<String, Class<?>> load, BiConsumer<ObjectStreamClass, Class<?>> onClass) {
        return read(bytes, new StreamGraph.Classes(load, name -> !name.startsWith("java.")), onClass, part -> part, null);
    }

    static @Nullable Object read(byte[] bytes, StreamGraph.Classes classes, BiConsumer<ObjectStreamClass, Class<?>> onClass,
            UnaryOperator<@Nullable Object> resolver, @Nullable ClassDescriptions descriptions) {
        try (CheckedInput in = new CheckedInput(new Source(bytes), classes, onClass, resolver, descriptions)) {
            return in.readObject();
        } catch (IOException | ClassNotFoundException | StackOverflowError e) {
            throw new IllegalArgumentException(e.toString(), e);
        }
    }

    /// The class that a name in a stream stands for, which is that of an array's elements. Primitive ones have none.
    public static Optional<String> elementClass(String name) {
        Matcher array = ARRAY.matcher(name);
        return Optional.ofNullable(array.matches() ? array.group(1) : name);
    }

    private ObjectInputFilter.Status limit(ObjectInputFilter.FilterInfo info) {
        slotsLeft -= Math.max(0, info.arrayLength());
        return info.depth() > DEPTH_MAX || slotsLeft < 0 ? ObjectInputFilter.Status.REJECTED : ObjectInputFilter.Status.UNDECIDED;
    }

    @Override
    protected ObjectStreamClass readClassDescriptor() throws IOException, ClassNotFoundException {
        return descriptions == null ? super.readClassDescriptor() : descriptions.read(this);
    }

    /// A filter would see the class only after it was loaded.
    @Override
    protected Class<?> resolveClass(ObjectStreamClass description) {
        Class<?> type = classes.load().apply(description.getName());
        onClass.accept(description, type);
        if (!isGraphChecked && StreamGraph.mayHash(type, classes)) {
            isGraphChecked = true;
            source.end = StreamGraph.check(source.bytes, descriptions, classes);
        }
        return type;
    }

    @Override
    protected Class<?> resolveProxyClass(String[] interfaces) {
        throw new IllegalArgumentException("it holds a proxy");
    }

    @Override
    protected @Nullable Object resolveObject(@Nullable Object part) throws IOException {
        return part instanceof URL url ? UnresolvedUrls.of(url) : resolver.apply(part);
    }
}
