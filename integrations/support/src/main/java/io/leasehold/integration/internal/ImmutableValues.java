package io.leasehold.integration.internal;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.collect.Lists;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Caches decoded values by their stored bytes, if the values are immutable. Thread-safe.
///
/// On the node's host, decoding is most of the work of a hit. Each hit still reads the bytes, so nothing here can be stale.
final class ImmutableValues {
    private static final int ALL_BYTES_MAX = 8 << 20;
    private static final int VALUE_BYTES_MAX = 64 << 10;
    private static final int ENTRY_BYTES = 128;
    private static final Set<Class<?>> LEAVES = Set.of(String.class, Boolean.class, Character.class, Byte.class, Short.class, Integer.class,
            Long.class, Float.class, Double.class, BigInteger.class, BigDecimal.class, UUID.class, URI.class, Locale.class, Currency.class);

    private final Cache<String, Object> byBytes = Caffeine.newBuilder().executor(Runnable::run).maximumWeight(ALL_BYTES_MAX)
            .<String, Object>weigher((bytes, _) -> ENTRY_BYTES + bytes.length()).build();

    @Nullable Object get(byte[] bytes, Function<byte[], @Nullable Object> decode) {
        if (bytes.length > VALUE_BYTES_MAX) {
            return decode.apply(bytes);
        }
        String key = new String(bytes, StandardCharsets.ISO_8859_1);
        Object value = byBytes.getIfPresent(key);
        if (value == null) {
            value = decode.apply(bytes);
            if (value != null && isImmutable(value, bytes.length)) {
                byBytes.put(key, value);
            }
        }
        return value;
    }

    /// @param partsMax bounds the work, since parts may be shared
    private static boolean isImmutable(Object value, int partsMax) {
        List<@Nullable Object> parts = Lists.<@Nullable Object>newArrayList(value);
        for (int i = 0; i < parts.size(); i++) {
            Object part = parts.get(i);
            boolean isFixed = part != null && part.getClass().getName().startsWith("java.util.ImmutableCollections$");
            switch (part) {
                case Record own when isOpen(own.getClass()) -> Collections.addAll(parts, ClassFields.of(own.getClass()).valuesOf(own));
                case Optional<?> optional -> optional.ifPresent(parts::add);
                case Collection<?> elements when isFixed -> parts.addAll(elements);
                case Map<?, ?> map when isFixed -> map.forEach((key, held) -> Collections.addAll(parts, key, held));
                case null, default -> {
                    if (!isLeaf(part)) {
                        return false;
                    }
                }
            }
            if (parts.size() > partsMax) {
                return false;
            }
        }
        return true;
    }

    private static boolean isOpen(Class<?> type) {
        return type.getModule().isOpen(type.getPackageName(), ImmutableValues.class.getModule());
    }

    private static boolean isLeaf(@Nullable Object part) {
        return part == null || part instanceof Enum || LEAVES.contains(part.getClass())
                || (part.getClass().getPackageName().equals("java.time") && !(part instanceof Throwable || part instanceof Object[]));
    }
}
