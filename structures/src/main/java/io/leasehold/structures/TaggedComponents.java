package io.leasehold.structures;

import com.google.common.base.Defaults;
import com.google.common.base.Preconditions;
import com.google.common.hash.Hashing;
import com.google.common.reflect.TypeToken;
import java.lang.reflect.Array;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The components of an evolving record, each under a tag, so that a reader may know more or fewer of them. A stored format. Immutable.
///
/// ```
/// varint  the number of components, which follow in the unsigned order of their tags:
///     4       tag: the start of the SHA-256 of the component's name, read as a little-endian number
///     2       the start of the SHA-256 of its form's shape
///     varint  the length of the value
///     ...     the value, in its form
/// ```
/// A writer that keeps the order of sets and maps adds a component with the highest tag, unless that is the order of their bytes. For each
/// component that needs it, that has the tag, a length of 4 bytes, and the [CodecOutput#moves] with 4 bytes each. Other readers skip it.
final class TaggedComponents implements RecordForms.Layout {
    /// The shape of every evolving record, since its components answer for their own types.
    static final String SHAPE = "record";
    private static final Map<Class<?>, Object> EMPTY = Map.of(Optional.class, Optional.empty(), List.class, Collections.emptyList(),
            Set.class, Collections.emptySet(), Map.class, Collections.emptyMap());
    private static final long ORDER_TAG = 0xFFFF_FFFFL;

    private final Component[] byTag;
    private final boolean keepsOrder;
    /// What each component becomes if it is not stored, in the order of declaration.
    private final @Nullable Object[] defaults;

    /// @param position in the record's declaration
    /// @param place the names of the record and the component
    private record Component(int position, String place, Form form, long tag, short shapeDigest) {
        Component(int position, RecordComponent declared, Form form) {
            this(position, declared.getDeclaringRecord().getSimpleName() + "." + declared.getName(), form,
                    Integer.toUnsignedLong(digest(declared.getName())), (short) digest(form.shape()));
        }

        @Nullable Object read(short storedDigest, int length, CodecInput in) {
            Preconditions.checkArgument(storedDigest == shapeDigest, "%s was stored with another type than %s; a component that changes"
                    + " its type needs a new name", place, form.shape());
            long rest = in.remaining() - length;
            try {
                Object value = form.reader().apply(in);
                Preconditions.checkArgument(in.remaining() == rest, "the value does not have its length of %s bytes", length);
                return value;
            } catch (RuntimeException e) {
                throw new IllegalArgumentException(place + ": " + e.getMessage(), e);
            }
        }
    }

    /// A component as it is stored.
    @SuppressWarnings("ArrayRecordComponent") // No code compares parts.
    private record Part(short shapeDigest, byte[] bytes) {
        void write(long tag, CodecOutput out) {
            out.insertVarint(putHeader(tag, shapeDigest, out), bytes.length);
            out.putRaw(bytes);
        }
    }

    /// @param forms of the components of `type`, in the order of declaration
    TaggedComponents(TypeToken<?> type, List<Form> forms, boolean keepsOrder) {
        this.keepsOrder = keepsOrder;
        RecordComponent[] declared = type.getRawType().getRecordComponents();
        defaults = Stream.of(declared).map(component -> defaultOf(type.resolveType(component.getGenericType()).getRawType())).toArray();
        byTag = IntStream.range(0, declared.length).mapToObj(i -> new Component(i, declared[i], forms.get(i)))
                .sorted(Comparator.comparingLong(Component::tag)).toArray(Component[]::new);
        for (int i = 1; i < byTag.length; i++) {
            Preconditions.checkArgument(byTag[i - 1].tag != byTag[i].tag, "the names of %s and %s have the same digest; rename the newer",
                    byTag[i - 1].place, byTag[i].place);
        }
    }

    private static int digest(String text) {
        return Hashing.sha256().hashString(text, StandardCharsets.UTF_8).asInt();
    }

    private static @Nullable Object defaultOf(Class<?> type) {
        if (type.isPrimitive()) {
            return Defaults.defaultValue(type);
        }
        return type.isArray() ? Array.newInstance(type.componentType(), 0) : EMPTY.get(type);
    }

    @Override
    public void write(@Nullable Object[] values, CodecOutput out) {
        int first = out.size();
        List<Integer> outer = out.moves;
        CodecOutput orders = null;
        for (Component component : byTag) {
            List<Integer> moves = keepsOrder ? new ArrayList<>() : null;
            out.moves = moves;
            int start = putHeader(component.tag, component.shapeDigest, out);
            component.form.writer().accept(values[component.position], out);
            out.insertVarint(start, out.size() - start);
            if (moves != null && moves.stream().anyMatch(move -> move != 0)) {
                orders = (orders == null ? new CodecOutput() : orders).putInt((int) component.tag).putInt(moves.size() * Integer.BYTES);
                moves.forEach(orders::putInt);
            }
        }
        out.moves = outer;
        if (orders != null) {
            new Part((short) 0, orders.toBytes()).write(ORDER_TAG, out);
        }
        out.insertVarint(first, byTag.length + (orders == null ? 0 : 1));
    }

    /// Returns where the value begins.
    private static int putHeader(long tag, short shapeDigest, CodecOutput out) {
        ScalarForms.putShort(shapeDigest, out.putInt((int) tag));
        return out.size();
    }

    @Override
    public @Nullable Object[] read(CodecInput in) {
        @Nullable Object[] values = defaults.clone();
        Map<Long, CodecInput> orders = keepsOrder ? ordersAhead(in.fork()) : Map.of();
        CodecInput outer = in.moves;
        long previous = -1;
        int next = 0;
        for (int left = in.getVarintSize(); left > 0; left--) {
            long tag = Integer.toUnsignedLong(in.getInt());
            Preconditions.checkArgument(tag > previous, "the components of a record are out of order");
            previous = tag;
            short shapeDigest = ScalarForms.getShort(in);
            int length = in.getVarintSize();
            while (next < byTag.length && byTag[next].tag < tag) {
                next++;
            }
            if (next < byTag.length && byTag[next].tag == tag) {
                in.moves = orders.isEmpty() ? null : orders.get(tag);
                values[byTag[next].position] = byTag[next].read(shapeDigest, length, in);
            } else {
                in.hasUnknown |= tag != ORDER_TAG;
                in.skip(length);
            }
        }
        in.moves = outer;
        return values;
    }

    private static Map<Long, CodecInput> ordersAhead(CodecInput in) {
        Map<Long, CodecInput> orders = new HashMap<>();
        for (int left = in.getVarintSize(); left > 0; left--) {
            long tag = Integer.toUnsignedLong(in.getInt());
            in.skip(Short.BYTES);
            int length = in.getVarintSize();
            if (tag != ORDER_TAG) {
                in.skip(length);
                continue;
            }
            for (CodecInput all = Form.inputOf(in.take(length)); all.remaining() > 0;) {
                orders.put(Integer.toUnsignedLong(all.getInt()), Form.inputOf(all.getBytes()));
            }
        }
        return orders;
    }

    /// See [Form#keeper].
    byte[] keepUnknown(byte[] stored, byte[] next) {
        NavigableMap<Long, Part> unknown = partsOf(stored);
        NavigableMap<Long, Part> result = partsOf(next);
        unknown.remove(ORDER_TAG);
        for (Component component : byTag) {
            Part before = unknown.remove(component.tag);
            Part after = Objects.requireNonNull(result.get(component.tag));
            byte[] kept = before == null ? after.bytes : component.form.keep(before.bytes, after.bytes);
            if (!Arrays.equals(kept, after.bytes)) {
                result.put(component.tag, new Part(after.shapeDigest, kept));
                // Longer elements may have other places in the order of their bytes.
                result.remove(ORDER_TAG);
            }
        }
        result.putAll(unknown);
        CodecOutput out = new CodecOutput();
        out.insertVarint(0, result.size());
        result.forEach((tag, part) -> part.write(tag, out));
        return out.toBytes();
    }

    private static NavigableMap<Long, Part> partsOf(byte[] record) {
        NavigableMap<Long, Part> parts = new TreeMap<>();
        CodecInput in = Form.inputOf(record);
        for (int left = in.getVarintSize(); left > 0; left--) {
            parts.put(Integer.toUnsignedLong(in.getInt()), new Part(ScalarForms.getShort(in), in.take(in.getVarintSize())));
        }
        return parts;
    }
}
