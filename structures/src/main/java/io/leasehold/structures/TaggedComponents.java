package io.leasehold.structures;

import com.google.common.base.Defaults;
import com.google.common.base.Preconditions;
import com.google.common.hash.Hashing;
import com.google.common.reflect.TypeToken;
import java.lang.reflect.Array;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
final class TaggedComponents implements RecordForms.Layout {
    /// The shape of every evolving record, since its components answer for their own types.
    static final String SHAPE = "record";
    private static final Map<Class<?>, Object> EMPTY = Map.of(Optional.class, Optional.empty(), List.class, Collections.emptyList(),
            Set.class, Collections.emptySet(), Map.class, Collections.emptyMap());

    private final Component[] byTag;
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

    /// @param forms of the components of `type`, in the order of declaration
    TaggedComponents(TypeToken<?> type, List<Form> forms) {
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
        out.insertVarint(out.size(), byTag.length);
        for (Component component : byTag) {
            out.putInt((int) component.tag);
            ScalarForms.putShort(component.shapeDigest, out);
            int start = out.size();
            component.form.writer().accept(values[component.position], out);
            out.insertVarint(start, out.size() - start);
        }
    }

    @Override
    public @Nullable Object[] read(CodecInput in) {
        @Nullable Object[] values = defaults.clone();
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
                values[byTag[next].position] = byTag[next].read(shapeDigest, length, in);
            } else {
                in.skip(length);
            }
        }
        return values;
    }
}
