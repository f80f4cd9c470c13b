package io.leasehold.integration.internal;

import static java.io.ObjectStreamConstants.SC_EXTERNALIZABLE;
import static java.io.ObjectStreamConstants.SC_WRITE_METHOD;
import static java.io.ObjectStreamConstants.TC_ARRAY;
import static java.io.ObjectStreamConstants.TC_BLOCKDATA;
import static java.io.ObjectStreamConstants.TC_BLOCKDATALONG;
import static java.io.ObjectStreamConstants.TC_CLASS;
import static java.io.ObjectStreamConstants.TC_CLASSDESC;
import static java.io.ObjectStreamConstants.TC_ENDBLOCKDATA;
import static java.io.ObjectStreamConstants.TC_ENUM;
import static java.io.ObjectStreamConstants.TC_LONGSTRING;
import static java.io.ObjectStreamConstants.TC_NULL;
import static java.io.ObjectStreamConstants.TC_OBJECT;
import static java.io.ObjectStreamConstants.TC_PROXYCLASSDESC;
import static java.io.ObjectStreamConstants.TC_REFERENCE;
import static java.io.ObjectStreamConstants.TC_STRING;
import static java.io.ObjectStreamConstants.baseWireHandle;

import com.google.common.base.Preconditions;
import com.google.common.primitives.Ints;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.StreamCorruptedException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Follows the grammar of a serialized stream before any hash table is made, and bounds the hashing that reading it can cause. Not
/// thread-safe.
///
/// A set hashes its elements as it is read, and a list or a record hashes all that it holds. With back references, a kilobyte of input can
/// cause years of hashing, and a serialization filter does not see where a reference leads. The application is responsible for the
/// `hashCode` of its own beans.
final class StreamGraph {
    private static final long STEPS_MIN = 1 << 22;
    private static final int STEPS_PER_BYTE = 64;
    private static final int NONE = -1;
    /// Further classes that hash nothing as they are read.
    private static final Set<String> PLAIN = Set.of(ObjectValues.PARTS, "java.lang.Boolean", "java.lang.Character", "java.util.UUID",
            "java.util.Date", "java.time.Ser");

    private final ByteBuffer in;
    private final @Nullable ClassDescriptions descriptions;
    private final Classes classes;
    /// By handle: the description itself, that of an object or an array, or `null` for the rest.
    private final List<@Nullable Shape> shapes = new ArrayList<>();
    private final BitSet isDescription = new BitSet();
    /// Pairs of a holder and what it holds. A negative second one counts primitive data.
    private int[] edges = new int[64];
    private int edgeInts;
    private boolean hasSharing;
    private long stepsLeft;

    /// @param load loads a class, or refuses it by throwing
    /// @param isOwn whether a name is that of an application's class
    record Classes(Function<String, Class<?>> load, Predicate<String> isOwn) {
    }

    /// What a description says of the data of its class.
    record Layout(String name, int flags, int primitiveBytes, int references) {
        static int bytesOf(char type) {
            return switch (type) {
                case 'Z', 'B' -> 1;
                case 'S', 'C' -> 2;
                case 'I', 'F' -> 4;
                case 'J', 'D' -> 8;
                default -> 0;
            };
        }
    }

    private record Shape(Layout layout, @Nullable Shape parent) {
    }

    private enum Role { OPAQUE, PASSES_ON, HASHES }

    private StreamGraph(byte[] bytes, @Nullable ClassDescriptions descriptions, Classes classes) {
        in = ByteBuffer.wrap(bytes);
        this.descriptions = descriptions;
        this.classes = classes;
        stepsLeft = STEPS_MIN + (long) STEPS_PER_BYTE * bytes.length;
    }

    /// Returns how many of the bytes a reader may take. It then finds by itself what is wrong with a malformed stream.
    ///
    /// @throws IllegalArgumentException if reading them may take too long
    static int check(byte[] bytes, @Nullable ClassDescriptions descriptions, Classes classes) {
        StreamGraph graph = new StreamGraph(bytes, descriptions, classes);
        int length = bytes.length;
        try {
            graph.skip(Integer.BYTES);
            graph.content(NONE, 0);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IOException | ClassNotFoundException _) {
            length = graph.hasOwnForm() ? length : graph.in.position();
        }
        if (graph.hasSharing) {
            graph.walk();
        }
        return length;
    }

    /// A class that writes itself may leave out the fields that it has declared, and then only that class can read on.
    private boolean hasOwnForm() {
        return shapes.stream().anyMatch(shape -> shape != null && (shape.layout.flags & SC_WRITE_METHOD) != 0
                && classes.isOwn.test(shape.layout.name) && Stream.of(classes.load.apply(shape.layout.name).getDeclaredMethods())
                        .anyMatch(method -> method.getName().equals("readObject")));
    }

    /// A superclass counts as a level, since a chain of them takes work and no bytes.
    private static void requireShallow(int depth) {
        Preconditions.checkArgument(depth <= CheckedInput.DEPTH_MAX, "it nests deeper than %s", CheckedInput.DEPTH_MAX);
    }

    private void skip(long bytes) throws IOException {
        if (bytes < 0 || bytes > in.remaining()) {
            throw new EOFException();
        }
        in.position(in.position() + (int) bytes);
    }

    private int add(@Nullable Shape shape, int holder) {
        shapes.add(shape);
        if (shape != null) {
            link(holder, shapes.size() - 1);
        }
        return shapes.size() - 1;
    }

    private void link(int holder, int held) {
        if (holder != NONE) {
            edges = Ints.ensureCapacity(edges, edgeInts + 2, edgeInts);
            edges[edgeInts++] = holder;
            edges[edgeInts++] = held;
        }
    }

    private void content(int holder, int depth) throws IOException, ClassNotFoundException {
        byte code = in.get();
        switch (code) {
            case TC_NULL -> link(holder, NONE);
            case TC_REFERENCE -> {
                int handle = in.getInt() - baseWireHandle;
                boolean isHolder = shapes.get(handle) != null && !isDescription.get(handle);
                hasSharing |= isHolder;
                link(holder, isHolder ? handle : NONE);
            }
            case TC_STRING, TC_LONGSTRING -> {
                skip(code == TC_STRING ? in.getChar() : in.getLong());
                link(holder, NONE);
                add(null, holder);
            }
            case TC_CLASS, TC_ENUM -> {
                requiredShape(depth);
                add(null, holder);
                if (code == TC_ENUM) {
                    content(holder, depth + 1);
                }
            }
            case TC_OBJECT, TC_ARRAY -> {
                Shape shape = requiredShape(depth);
                if (code == TC_OBJECT) {
                    data(shape, add(shape, holder), depth + 1);
                } else {
                    elements(shape.layout.name, add(shape, holder), depth + 1);
                }
            }
            default -> throw new StreamCorruptedException();
        }
    }

    private Shape requiredShape(int depth) throws IOException, ClassNotFoundException {
        Shape shape = shape(depth);
        if (shape == null) {
            throw new StreamCorruptedException();
        }
        return shape;
    }

    private @Nullable Shape shape(int depth) throws IOException, ClassNotFoundException {
        requireShallow(depth);
        byte code = in.get();
        Preconditions.checkArgument(code != TC_PROXYCLASSDESC, "it holds a proxy");
        if (code == TC_NULL || code == TC_REFERENCE) {
            return code == TC_NULL ? null : shapes.get(in.getInt() - baseWireHandle);
        }
        if (code != TC_CLASSDESC) {
            throw new StreamCorruptedException();
        }
        int handle = add(null, NONE);
        Layout layout = descriptions != null ? descriptions.layoutIn(in) : layout(depth);
        if (in.get() != TC_ENDBLOCKDATA) {
            throw new StreamCorruptedException();
        }
        shapes.set(handle, new Shape(layout, shape(depth + 1)));
        isDescription.set(handle);
        return shapes.get(handle);
    }

    private Layout layout(int depth) throws IOException, ClassNotFoundException {
        int start = in.position();
        skip(in.getChar());
        String name = new DataInputStream(new ByteArrayInputStream(in.array(), start, in.position() - start)).readUTF();
        skip(Long.BYTES);
        int flags = in.get();
        int primitiveBytes = 0;
        int references = 0;
        for (int left = in.getShort(); left > 0; left--) {
            int bytes = Layout.bytesOf((char) in.get());
            skip(in.getChar());
            primitiveBytes += bytes;
            if (bytes == 0) {
                references++;
                content(NONE, depth + 1);
            }
        }
        return new Layout(name, flags, primitiveBytes, references);
    }

    private void data(Shape shape, int object, int depth) throws IOException, ClassNotFoundException {
        requireShallow(depth);
        Layout layout = shape.layout;
        boolean isExternal = (layout.flags & SC_EXTERNALIZABLE) != 0;
        if (!isExternal) {
            if (shape.parent != null) {
                data(shape.parent, object, depth + 1);
            }
            skip(layout.primitiveBytes);
            for (int i = 0; i < layout.references; i++) {
                content(object, depth);
            }
        }
        if (isExternal || (layout.flags & SC_WRITE_METHOD) != 0) {
            for (byte code = in.get(); code != TC_ENDBLOCKDATA; code = in.get()) {
                if (code == TC_BLOCKDATA || code == TC_BLOCKDATALONG) {
                    skip(code == TC_BLOCKDATA ? Byte.toUnsignedInt(in.get()) : in.getInt());
                } else {
                    in.position(in.position() - 1);
                    content(object, depth);
                }
            }
        }
    }

    private void elements(String name, int array, int depth) throws IOException, ClassNotFoundException {
        int length = in.getInt();
        int bytes = Layout.bytesOf(name.charAt(1));
        if (bytes > 0) {
            skip((long) length * bytes);
            link(array, NONE - length / Long.BYTES);
            return;
        }
        for (int i = 0; i < length; i++) {
            content(array, depth);
        }
    }

    /// Whether reading an object of this class may hash what that holds.
    static boolean mayHash(Class<?> type, Classes classes) {
        return roleOf(type, classes) == Role.HASHES;
    }

    private static Role roleOf(Class<?> type, Classes classes) {
        if (type.isArray() || type.isRecord() || List.class.isAssignableFrom(type) || PLAIN.contains(type.getName())
                || Number.class.isAssignableFrom(type) || Enum.class.isAssignableFrom(type)) {
            return Role.PASSES_ON;
        }
        return classes.isOwn.test(type.getName()) && !Collection.class.isAssignableFrom(type) && !Map.class.isAssignableFrom(type)
                ? Role.OPAQUE : Role.HASHES;
    }

    /// Takes each step that hashing may take.
    private void walk() {
        Map<String, Role> byName = new HashMap<>();
        Role[] roles = new Role[shapes.size()];
        for (int handle = 0; handle < roles.length; handle++) {
            Shape shape = shapes.get(handle);
            roles[handle] = shape == null || isDescription.get(handle) ? Role.OPAQUE
                    : byName.computeIfAbsent(shape.layout.name, name -> roleOf(classes.load.apply(name), classes));
        }
        // Each holder's edges become a chain, which begins in `last`.
        int[] last = new int[roles.length];
        Arrays.fill(last, NONE);
        for (int edge = 0; edge < edgeInts; edge += 2) {
            int holder = edges[edge];
            edges[edge] = last[holder];
            last[holder] = edge;
        }
        boolean[] isOnPath = new boolean[roles.length];
        for (int handle = 0; handle < roles.length; handle++) {
            if (roles[handle] == Role.HASHES) {
                walk(handle, roles, last, isOnPath);
            }
        }
    }

    /// Hashing that comes back to an object on its path overflows the stack, which ends it too.
    private void walk(int holder, Role[] roles, int[] last, boolean[] isOnPath) {
        isOnPath[holder] = true;
        for (int edge = last[holder]; edge != NONE; edge = edges[edge]) {
            int held = edges[edge + 1];
            stepsLeft -= Math.max(1, -held);
            Preconditions.checkArgument(stepsLeft >= 0, "its collections share so much that reading it may take too long");
            if (held >= 0 && roles[held] != Role.OPAQUE && !isOnPath[held]) {
                walk(held, roles, last, isOnPath);
            }
        }
        isOnPath[holder] = false;
    }
}
