package io.leasehold.tools.display;

import static java.io.ObjectStreamConstants.SC_BLOCK_DATA;
import static java.io.ObjectStreamConstants.SC_WRITE_METHOD;
import static java.io.ObjectStreamConstants.STREAM_MAGIC;
import static java.io.ObjectStreamConstants.STREAM_VERSION;
import static java.io.ObjectStreamConstants.TC_ARRAY;
import static java.io.ObjectStreamConstants.TC_BLOCKDATA;
import static java.io.ObjectStreamConstants.TC_BLOCKDATALONG;
import static java.io.ObjectStreamConstants.TC_CLASSDESC;
import static java.io.ObjectStreamConstants.TC_ENDBLOCKDATA;
import static java.io.ObjectStreamConstants.TC_ENUM;
import static java.io.ObjectStreamConstants.TC_NULL;
import static java.io.ObjectStreamConstants.TC_OBJECT;
import static java.io.ObjectStreamConstants.TC_REFERENCE;
import static java.io.ObjectStreamConstants.TC_STRING;
import static java.io.ObjectStreamConstants.baseWireHandle;

import com.google.common.base.Preconditions;
import java.io.ByteArrayInputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Shows a stream of Java serialization by following its grammar, so that it neither loads nor runs a class that the stream names.
final class SerializedText {
    /// References let a short stream stand for a huge text, so all intermediate texts together have this many characters a byte.
    private static final int GROWTH_MAX = 64;
    private static final String PARTS = "io.leasehold.integration.internal.ObjectValues$Parts";
    private static final Pattern FIELD_NAME = Pattern.compile("[ ,]([^ ,:]++):");
    private static final Pattern BOX = Pattern.compile("java\\.lang\\.(Boolean|Byte|Short|Character|Integer|Long|Float|Double)");
    private static final Pattern COLLECTION = Pattern.compile("java\\.util\\.((Array|Linked)List|(Hash|LinkedHash|Tree)(Set|Map)|CollSer)");

    private final DataInputStream in;
    private final boolean hasWrappedDescriptions;
    private final List<Object> handles = new ArrayList<>();
    private long charsLeft;

    private record Field(char type, String name) {
    }

    private record Description(String name, byte flags, List<Field> fields, @Nullable Description parent) {
    }

    /// @param content the string, number, bytes or elements that the text stands for, or else the text
    private record Value(String text, Object content) {
        static Value of(Object content) {
            return new Value(Literals.of(content), content);
        }

        static Value shownAs(String text) {
            return new Value(text, text);
        }
    }

    /// What the classes of one object have written. `names` and `values` are their fields. `objects` are the objects that their own methods
    /// have added, and `all` has those objects together with the added bytes.
    private record State(List<String> names, List<Value> values, List<String> objects, List<String> all) {
        Value field(String name) {
            return values.get(names.indexOf(name));
        }
    }

    private SerializedText(byte[] bytes, boolean hasWrappedDescriptions) {
        in = new DataInputStream(new ByteArrayInputStream(bytes));
        this.hasWrappedDescriptions = hasWrappedDescriptions;
        charsLeft = (long) GROWTH_MAX * bytes.length;
    }

    /// @param hasWrappedDescriptions whether each class is described by a stream of its own, as `ClassDescriptions` writes it
    static String of(byte[] bytes, boolean hasWrappedDescriptions) throws IOException {
        SerializedText stream = new SerializedText(bytes, hasWrappedDescriptions);
        Preconditions.checkArgument(stream.in.readShort() == STREAM_MAGIC && stream.in.readShort() == STREAM_VERSION, "it is no stream");
        String text = stream.value('L', 0).text;
        Preconditions.checkArgument(stream.in.available() == 0, "bytes follow the value");
        return text;
    }

    private Value value(char type, int depth) throws IOException {
        return switch (type) {
            case 'Z' -> Value.of(in.readBoolean());
            case 'B' -> Value.of(in.readByte());
            case 'S' -> Value.of(in.readShort());
            case 'C' -> Value.of(in.readChar());
            case 'I' -> Value.of(in.readInt());
            case 'J' -> Value.of(in.readLong());
            case 'F' -> Value.of(in.readFloat());
            case 'D' -> Value.of(in.readDouble());
            default -> object(in.readByte(), depth);
        };
    }

    private Value object(byte code, int depth) throws IOException {
        Value value = switch (code) {
            case TC_NULL -> Value.shownAs("null");
            case TC_REFERENCE -> (Value) handles.get(in.readInt() - baseWireHandle);
            case TC_STRING -> assign(reserve(), Value.of(in.readUTF()));
            case TC_ENUM, TC_ARRAY, TC_OBJECT -> {
                int inner = Literals.deeper(depth);
                Description type = Objects.requireNonNull(description(inner));
                yield assign(reserve(), code == TC_OBJECT ? instance(type, inner) : code == TC_ARRAY ? array(type.name.charAt(1), inner)
                        : Value.shownAs(Literals.simpleName(type.name) + "." + value('L', inner).content));
            }
            default -> throw new IllegalArgumentException("the code " + code + " is unknown");
        };
        spend(value.text);
        return value;
    }

    private void spend(String text) {
        charsLeft -= text.length();
        Preconditions.checkArgument(charsLeft >= 0, "the text is too long");
    }

    private int reserve() {
        handles.add(Value.shownAs("(cycle)"));
        return handles.size() - 1;
    }

    private <T> T assign(int handle, T value) {
        handles.set(handle, value);
        return value;
    }

    private @Nullable Description description(int depth) throws IOException {
        byte code = in.readByte();
        if (code == TC_NULL || code == TC_REFERENCE) {
            return code == TC_NULL ? null : (Description) handles.get(in.readInt() - baseWireHandle);
        }
        Preconditions.checkArgument(code == TC_CLASSDESC, "it is no plain class");
        int handle = reserve();
        // As a DataInput, the stream only joins its blocks of bytes.
        DataInput from = hasWrappedDescriptions ? new ObjectInputStream(new ByteArrayInputStream(bytes(in.readUnsignedShort()))) : in;
        String name = from.readUTF();
        long _ = from.readLong();
        byte flags = from.readByte();
        List<Field> fields = new ArrayList<>();
        for (int left = from.readUnsignedShort(); left > 0; left--) {
            Field field = new Field((char) from.readUnsignedByte(), from.readUTF());
            fields.add(field);
            if (field.type == 'L' || field.type == '[') {
                // The name of the field's class follows, or a reference to it.
                if (!hasWrappedDescriptions) {
                    value('L', depth);
                } else if (from.readByte() == TC_STRING) {
                    from.readUTF();
                } else {
                    from.readInt();
                }
            }
        }
        Preconditions.checkArgument(in.readByte() == TC_ENDBLOCKDATA, "the class has an annotation");
        return assign(handle, new Description(name, flags, fields, description(Literals.deeper(depth))));
    }

    private byte[] bytes(int length) throws IOException {
        return in.readNBytes(Objects.checkIndex(length, in.available() + 1));
    }

    private Value array(char type, int depth) throws IOException {
        if (type == 'B') {
            return Value.of(bytes(in.readInt()));
        }
        List<String> elements = new ArrayList<>();
        for (int left = in.readInt(); left != 0; left--) {
            elements.add(value(type, depth).text);
        }
        return new Value(Literals.list(elements), elements);
    }

    private void read(Description type, State state, int depth) throws IOException {
        if (type.parent != null && (type.flags & SC_BLOCK_DATA) == 0) {
            read(type.parent, state, Literals.deeper(depth));
        }
        for (Field field : type.fields) {
            spend(field.name);
            state.names.add(field.name);
            state.values.add(value(field.type, depth));
        }
        if ((type.flags & (SC_WRITE_METHOD | SC_BLOCK_DATA)) != 0) {
            for (byte code = in.readByte(); code != TC_ENDBLOCKDATA; code = in.readByte()) {
                if (code == TC_BLOCKDATA || code == TC_BLOCKDATALONG) {
                    state.all.add(Literals.of(bytes(code == TC_BLOCKDATA ? in.readUnsignedByte() : in.readInt())));
                } else {
                    state.objects.add(object(code, depth).text);
                    state.all.add(state.objects.getLast());
                }
            }
        }
    }

    private Value instance(Description type, int depth) throws IOException {
        State state = new State(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        read(type, state, depth);
        return switch (type.name) {
            case "java.math.BigInteger" ->
                    Value.of(new BigInteger((Integer) state.field("signum").content, (byte[]) state.field("magnitude").content));
            case "java.math.BigDecimal" ->
                    Value.of(new BigDecimal((BigInteger) state.field("intVal").content, (Integer) state.field("scale").content));
            case PARTS -> Value.shownAs(plainObject((String) state.field("signature").content, (List<?>) state.field("values").content));
            case String name when BOX.matcher(name).matches() -> state.field("value");
            case String name when COLLECTION.matcher(name).matches() -> Value.shownAs(collection(name, state));
            default -> Value.shownAs(named(type.name, state.names, state.values.stream().map(Value::text).toList())
                    + (state.all.isEmpty() ? "" : Literals.list(state.all)));
        };
    }

    private static String collection(String name, State state) {
        // CollSer stands for List.of, Set.of and, with the tag 3, Map.of. A TreeSet writes its comparator first.
        boolean isMap = name.endsWith("Map") || (name.endsWith("CollSer") && state.field("tag").content.equals(3));
        return isMap ? Literals.pairs(state.objects)
                : Literals.list(state.objects.subList(name.endsWith("TreeSet") ? 1 : 0, state.objects.size()));
    }

    /// An object that is not `Serializable` has the names of its class and fields in its signature; an `Optional` has no fields.
    private static String plainObject(String signature, List<?> values) {
        int end = signature.indexOf(' ');
        return end < 0 ? signature + values
                : named(signature.substring(0, end), FIELD_NAME.matcher(signature).results().map(name -> name.group(1)).toList(), values);
    }

    private static String named(String className, List<String> names, List<?> values) {
        return Literals.simpleName(className) + Literals.pairs(IntStream.range(0, values.size()).boxed()
                .flatMap(i -> Stream.of(names.get(i), values.get(i).toString())).toList());
    }
}
