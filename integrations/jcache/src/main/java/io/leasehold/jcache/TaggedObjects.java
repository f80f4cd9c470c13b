package io.leasehold.jcache;

import com.google.common.base.Preconditions;
import com.google.common.collect.Maps;
import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import io.leasehold.integration.internal.ListedClasses;
import io.leasehold.structures.Codec;
import java.io.Serializable;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Encodes objects whose class the cache does not declare. Thread-safe.
///
/// An object is a tag and its parts. Each part follows its length, as a big-endian `int`.
final class TaggedObjects {
    static final String CODEC_NAME = "jcache-object/1";

    private static final byte NULL = 0;
    private static final byte SCALAR = 1;
    private static final byte ENUM = 2;
    private static final byte RECORD = 3;
    private static final byte LIST = 4;
    private static final byte SET = 5;
    private static final byte MAP = 6;
    private static final byte SERIALIZED = 7;
    private static final byte SPRING_KEY = 8;
    private static final byte SPRING_NULL = 9;

    private static final int DEPTH_MAX = 64;
    private static final Map<Class<?>, Codec<?>> SCALARS = Codec.scalars();
    private static final Map<String, Codec<?>> SCALARS_BY_NAME = Maps.uniqueIndex(SCALARS.values(), Codec::name);
    private static final Set<Class<?>> PLAIN = Set.of(ArrayList.class, HashSet.class, LinkedHashSet.class, HashMap.class,
            LinkedHashMap.class);

    private final ListedClasses classes;
    private final boolean isKey;
    private final Serialization serialization;

    TaggedObjects(ListedClasses classes, boolean isKey) {
        this.classes = classes;
        this.isKey = isKey;
        serialization = new Serialization(classes, isKey);
    }

    /// Returns `null` for a record that only Java serialization can store.
    static @Nullable Codec<?> recordCodec(Class<?> type, boolean isKey) {
        Class<? extends Record> record = type.asSubclass(Record.class);
        try {
            return isKey ? Codec.ofRecord(record) : Codec.ofOrderedRecord(record);
        } catch (IllegalArgumentException e) {
            if (Serializable.class.isAssignableFrom(type)) {
                return null;
            }
            throw e;
        }
    }

    @SuppressWarnings("unchecked") // The caller has chosen the codec by the value's class.
    static <T> byte[] encode(Codec<T> codec, Object value) {
        byte[] bytes = new byte[codec.encodedBytes((T) value)];
        codec.encode((T) value, MemorySegment.ofArray(bytes));
        return bytes;
    }

    byte[] encode(Object value) {
        return write(value, 0);
    }

    private byte[] write(@Nullable Object value, int depth) {
        Preconditions.checkArgument(depth <= DEPTH_MAX, "collections nest deeper than %s", DEPTH_MAX);
        return switch (value) {
            case null -> join(NULL);
            case Enum<?> constant -> join(ENUM, listedName(constant.getDeclaringClass()), text(constant.name()));
            case List<?> list when isPlain(list) -> writeAll(LIST, list.stream(), depth);
            case Set<?> set when isPlain(set) -> writeAll(SET, set.stream(), depth);
            case Map<?, ?> map when isPlain(map) ->
                    writeAll(MAP, map.entrySet().stream().map(entry -> Arrays.asList(entry.getKey(), entry.getValue())), depth);
            case Object key when SpringTypes.isKey(key) -> writeAll(SPRING_KEY, Arrays.stream(SpringTypes.argumentsOf(key)), depth);
            case Object marker when SpringTypes.isNullValue(marker) -> join(SPRING_NULL);
            default -> writeSingle(value);
        };
    }

    /// Whether a collection may come back as another class. A key only has to be equal, but a program may cast a value.
    private boolean isPlain(Object collection) {
        Class<?> type = collection.getClass();
        return isKey || PLAIN.contains(type) || (type.getPackageName().equals("java.util") && !Modifier.isPublic(type.getModifiers())
                && !(collection instanceof SortedSet || collection instanceof SortedMap || collection instanceof EnumSet));
    }

    private byte[] writeAll(byte tag, Stream<?> elements, int depth) {
        byte[][] parts = elements.map(element -> write(element, depth + 1)).toArray(byte[][]::new);
        if (isKey && (tag == SET || tag == MAP)) {
            Arrays.sort(parts, Arrays::compare);
        }
        return join(tag, parts);
    }

    private byte[] writeSingle(Object value) {
        Codec<?> scalar = SCALARS.get(value instanceof ZoneId ? ZoneId.class : value.getClass());
        if (scalar != null) {
            return join(SCALAR, text(scalar.name()), encode(scalar, value));
        }
        Codec<?> record = value instanceof Record ? recordCodec(value.getClass(), isKey) : null;
        return record == null ? join(SERIALIZED, serialization.write(value))
                : join(RECORD, listedName(value.getClass()), text(record.name()), encode(record, value));
    }

    private byte[] listedName(Class<?> type) {
        classes.check(type.getName());
        return text(type.getName());
    }

    private static byte[] join(byte tag, byte[]... parts) {
        ByteArrayDataOutput out = ByteStreams.newDataOutput();
        out.writeByte(tag);
        for (byte[] part : parts) {
            out.writeInt(part.length);
            out.write(part);
        }
        return out.toByteArray();
    }

    Object decode(byte[] bytes) {
        return Objects.requireNonNull(read(ByteBuffer.wrap(bytes), 0), "it is null");
    }

    private @Nullable Object read(ByteBuffer in, int depth) {
        Preconditions.checkArgument(depth <= DEPTH_MAX, "collections nest deeper than %s", DEPTH_MAX);
        byte tag = in.get();
        return switch (tag) {
            case NULL -> null;
            case SCALAR -> Objects.requireNonNull(SCALARS_BY_NAME.get(nextText(in)), "its type is unknown")
                    .decode(MemorySegment.ofBuffer(next(in)));
            case ENUM -> constant(classes.load(nextText(in)), nextText(in));
            case RECORD -> codecOf(classes.load(nextText(in)), in).decode(MemorySegment.ofBuffer(next(in)));
            case LIST -> readAll(in, depth);
            case SET -> new LinkedHashSet<>(readAll(in, depth));
            case MAP -> mapOf(readAll(in, depth));
            case SERIALIZED -> serialization.read(bytesOf(next(in)));
            case SPRING_KEY -> SpringTypes.key(classes, readAll(in, depth));
            case SPRING_NULL -> SpringTypes.nullValue(classes);
            default -> throw new IllegalArgumentException("the tag " + tag + " is unknown");
        };
    }

    /// Returns `next` with the components that another release has stored in a record.
    ///
    /// @throws IllegalArgumentException if that release has stored any in a collection or in a serialized object
    byte[] keepUnknown(byte[] stored, byte[] next) {
        ByteBuffer before = ByteBuffer.wrap(stored);
        ByteBuffer after = ByteBuffer.wrap(next);
        if (before.get() != after.get()) {
            return next;
        }
        if (stored[0] != RECORD) {
            Preconditions.checkArgument(!hasUnknown(before.rewind()), "another release has stored fields in the entry that this one lacks,"
                    + " and would lose. Leave it to that release, or replace the value by put");
            return next;
        }
        String type = nextText(before);
        if (!type.equals(nextText(after))) {
            return next;
        }
        Codec<?> codec = codecOf(classes.load(type), before);
        return join(RECORD, text(type), bytesOf(next(after)), Codec.keepUnknown(codec, bytesOf(next(before)), bytesOf(next(after))));
    }

    private boolean hasUnknown(ByteBuffer in) {
        return switch (in.get()) {
            case RECORD -> {
                Codec<?> codec = codecOf(classes.load(nextText(in)), in);
                byte[] bytes = bytesOf(next(in));
                byte[] known = encode(codec, codec.decode(MemorySegment.ofArray(bytes)));
                yield !Arrays.equals(Codec.keepUnknown(codec, bytes, known), known);
            }
            case LIST, SET, MAP -> {
                boolean has = false;
                while (!has && in.hasRemaining()) {
                    has = hasUnknown(next(in));
                }
                yield has;
            }
            case SERIALIZED -> serialization.hasUnknownFields(bytesOf(next(in)));
            default -> false;
        };
    }

    private static Object constant(Class<?> type, String name) {
        Preconditions.checkArgument(type.isEnum(), "%s is no enum", type.getName());
        return Stream.of(type.getEnumConstants()).filter(constant -> ((Enum<?>) constant).name().equals(name)).findAny()
                .orElseThrow(() -> new IllegalArgumentException(type.getName() + " has no constant " + name));
    }

    private Codec<?> codecOf(Class<?> type, ByteBuffer in) {
        Codec<?> codec = recordCodec(type, isKey);
        if (codec == null || !codec.name().equals(nextText(in))) {
            throw new IllegalArgumentException(type.getName() + " was stored with other components");
        }
        return codec;
    }

    private List<@Nullable Object> readAll(ByteBuffer in, int depth) {
        List<@Nullable Object> elements = new ArrayList<>();
        while (in.hasRemaining()) {
            elements.add(read(next(in), depth + 1));
        }
        return elements;
    }

    private static Object mapOf(List<@Nullable Object> pairs) {
        Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
        for (Object element : pairs) {
            List<?> pair = (List<?>) Objects.requireNonNull(element, "a map's entry is null");
            map.put(pair.get(0), pair.get(1));
        }
        return map;
    }

    private static ByteBuffer next(ByteBuffer in) {
        int length = in.getInt();
        ByteBuffer part = in.slice(in.position(), length);
        in.position(in.position() + length);
        return part;
    }

    private static byte[] bytesOf(ByteBuffer part) {
        byte[] bytes = new byte[part.remaining()];
        part.get(bytes);
        return bytes;
    }

    private static String nextText(ByteBuffer in) {
        return StandardCharsets.UTF_8.decode(next(in)).toString();
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
