package io.leasehold.integration.internal;

import com.google.common.base.Defaults;
import com.google.common.base.Preconditions;
import com.google.common.hash.Hashing;
import java.io.File;
import java.lang.reflect.Array;
import java.lang.reflect.Proxy;
import java.net.Inet4Address;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Turns the key of a cache into a text that is the same in every JVM. No text is empty.
///
/// A serialized key would not do: it shows hash codes, the order of a set, and which parts are the same object.
public final class ObjectKeys {
    private static final int DEPTH_MAX = 32;
    /// A longer text is replaced by its digest.
    private static final int PLAIN_CHARS_MAX = 1000;
    /// The JDK's values whose `toString` tells them apart.
    private static final List<Class<?>> PRINTABLE = List.of(Number.class, Character.class, UUID.class, TemporalAccessor.class,
            TemporalAmount.class, ZoneId.class, Locale.class, Currency.class, URI.class, Path.class, File.class, Charset.class,
            Class.class, Inet4Address.class);

    /// Says what to add to the text of a part that is equal only to itself; `null` if nothing is checked.
    private final @Nullable Function<Object, String> onUnique;

    private ObjectKeys(@Nullable Function<Object, String> onUnique) {
        this.onUnique = onUnique;
    }

    /// Returns a text of up to 1,000 characters, for a key whose state says what it is, as that of a row does.
    ///
    /// @throws IllegalArgumentException if a part of the key hides its state, or the key contains itself
    public static String textOf(@Nullable Object key) {
        return bounded(new ObjectKeys(null).textOf(key, 0));
    }

    /// Returns the same text, but also throws if that does not say what the key's [`equals`][KeyEquality] does.
    static String checkedTextOf(Object key, Function<Object, String> onUnique) {
        return bounded(new ObjectKeys(onUnique).textOf(key, 0));
    }

    private static String bounded(String text) {
        return text.length() <= PLAIN_CHARS_MAX ? text : "sha256:" + Hashing.sha256().hashUnencodedChars(text);
    }

    private String textOf(@Nullable Object part, int depth) {
        Preconditions.checkArgument(depth <= DEPTH_MAX, "the key nests deeper than %s, or contains itself", DEPTH_MAX);
        if (onUnique != null && (part instanceof List || part instanceof Set || part instanceof Map)) {
            KeyEquality.checkCollection(part);
        }
        return switch (part) {
            case null -> "null";
            case String text -> quoted(text);
            case Integer _, Boolean _ -> part.toString();
            case Long number -> number + "L";
            case Enum<?> constant -> constant.getDeclaringClass().getName() + "." + constant.name();
            case List<?> list -> joined("[", list.toArray(), depth, "]");
            case Set<?> set -> sorted("Set{", set, depth);
            case Map<?, ?> map -> sorted("Map{", map.entrySet(), depth);
            case Map.Entry<?, ?> entry -> joined("Entry(", new @Nullable Object[] {entry.getKey(), entry.getValue()}, depth, ")");
            case Optional<?> optional -> joined("Optional(", optional.stream().toArray(), depth, ")");
            case Timestamp time -> "Date(" + time.toInstant() + ")";
            case Date date -> "Date(" + Instant.ofEpochMilli(millisOf(date)) + ")";
            case byte[] bytes -> "0x" + HexFormat.of().formatHex(bytes);
            case Object[] array -> joined("(", array, depth, ")");
            case Object array when array.getClass().isArray() ->
                    joined("(", IntStream.range(0, Array.getLength(array)).mapToObj(i -> Array.get(array, i)).toArray(), depth, ")");
            case Object value when isPrintable(value) -> printed(value);
            default -> fieldsOf(onUnique == null ? part : HibernateObjects.entityOf(part), depth);
        };
    }

    private String printed(Object value) {
        if (onUnique != null) {
            KeyEquality.checkPrinted(value);
        }
        return value.getClass().getSimpleName() + quoted(value.toString());
    }

    private String fieldsOf(Object part, int depth) {
        Class<?> type = part.getClass();
        Preconditions.checkArgument(onUnique == null || !(Proxy.isProxyClass(type) || type.getName().contains("$$")), "it holds a proxy");
        @Nullable Object[] values = stateOf(part);
        String name = type.getName();
        if (onUnique != null && KeyEquality.isByIdentity(part)) {
            name += onUnique.apply(part);
        } else if (onUnique != null) {
            KeyEquality.checkFields(part, values);
        }
        // Such a field may take part in `equals`, but the hash code of an enum differs between JVMs.
        for (int i = 0; i < values.length && values.length > 1 && !(part instanceof Record); i++) {
            if (values[i] instanceof Integer && ClassFields.of(type).fields.get(i).getName().equals("hashCode")) {
                values[i] = 0;
            }
        }
        return joined(name + "(", values, depth, ")");
    }

    @SuppressWarnings("JavaUtilDate") // The dates of java.sql refuse toInstant.
    private static long millisOf(Date date) {
        return date.getTime();
    }

    private static boolean isPrintable(Object value) {
        return value.getClass().getModule() == Object.class.getModule() && PRINTABLE.stream().anyMatch(type -> type.isInstance(value));
    }

    private String joined(String start, @Nullable Object[] parts, int depth, String end) {
        StringJoiner text = new StringJoiner(",", start, end);
        for (Object part : parts) {
            text.add(textOf(part, depth + 1));
        }
        return text.toString();
    }

    private String sorted(String start, Collection<?> parts, int depth) {
        return parts.stream().map(part -> textOf(part, depth + 1)).sorted().collect(Collectors.joining(",", start, "}"));
    }

    /// UTF-8 has no bytes for a lone surrogate.
    private static String quoted(String text) {
        StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\' || Character.isSurrogate(c)) {
                quoted.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }

    /// The fields that make the key what it is. An entity may be equal by its id alone, and a bean may keep its hash code. So a field is
    /// left out if a copy without it, and without those before, is still equal to the key.
    private static @Nullable Object[] stateOf(Object key) {
        ClassFields type = ClassFields.of(key.getClass());
        if (key instanceof Record) {
            return type.valuesOf(key);
        }
        // Has the key fill in what it derives lazily, as each copy does when it is compared.
        int _ = key.hashCode();
        @Nullable Object[] values = type.valuesOf(key);
        for (int i = 0; i < values.length; i++) {
            @Nullable Object[] fewer = values.clone();
            fewer[i] = Defaults.defaultValue(type.fields.get(i).getType());
            Object copy = Objects.equals(values[i], fewer[i]) ? null : type.create(fewer);
            if (copy != null && KeyEquality.areEqual(key, copy)) {
                values = type.valuesOf(copy);
            }
        }
        return values;
    }
}
