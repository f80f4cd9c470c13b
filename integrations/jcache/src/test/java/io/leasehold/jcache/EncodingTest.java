package io.leasehold.jcache;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import io.leasehold.integration.internal.ListedClasses;
import java.io.Serializable;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import javax.cache.CacheException;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.NullValue;

final class EncodingTest {
    private static final String OURS = "io.leasehold.jcache.*";

    private final List<String> loaded = new ArrayList<>();

    enum Size { SMALL }

    record Point(int x) {
    }

    /// No codec takes an `Object`, so it is serialized.
    record Pair(Object first, Object second) implements Serializable {
    }

    private Encoding<Object> encoding(boolean isKey, String list) {
        return Encoding.of(Object.class, isKey, new ListedClasses(list, new ClassLoader(getClass().getClassLoader()) {
            @Override
            public Class<?> loadClass(String name) throws ClassNotFoundException {
                loaded.add(name);
                return super.loadClass(name);
            }
        }));
    }

    @Test
    void objectsComeBackEqual() {
        for (Encoding<Object> encoding : List.of(encoding(true, OURS), encoding(false, OURS))) {
            assertThat(List.of("é", 1, 1L, 1.5, ZoneId.of("Europe/Oslo"), ZoneOffset.UTC, Size.SMALL, new Point(1), NullValue.INSTANCE,
                    SimpleKey.EMPTY, new SimpleKey(new Point(2), null), Map.of("a", Set.of(List.of(new Point(3)))), new int[] {1},
                    new Pair(Instant.EPOCH, 2))).allSatisfy(value -> assertThat(encoding.decode(encoding.encode(value))).isEqualTo(value));
        }
        Encoding<Object> values = encoding(false, "java.util.*");
        assertThat(values.decode(values.encode(new TreeMap<>(Map.of(1, 2))))).isInstanceOf(TreeMap.class);
    }

    @Test
    void theBytesStayAsRecorded() {
        assertThat(HexFormat.of().formatHex(encoding(true, "").encode(new SimpleKey(7L, null))))
                .isEqualTo("08" + "00000015" + "01000000044c6f6e67000000080700000000000000" + "0000000100");
    }

    @Test
    void equalKeysHaveEqualBytes() {
        Encoding<Object> keys = encoding(true, OURS + ", java.util.*");
        Instant time = Instant.ofEpochSecond(5);
        Map.of(new SimpleKey("aa", "aa"), new SimpleKey("aa", "a".repeat(2)), new Pair("aa", "aa"), new Pair("aa", "a".repeat(2)),
                new Pair(time, time), new Pair(time, Instant.ofEpochSecond(5)), new TreeSet<>(Set.of(1, 2)), ImmutableSet.of(2, 1),
                ImmutableMap.of(1, 2, 3, 4), ImmutableMap.of(3, 4, 1, 2))
                .forEach((one, other) -> assertThat(keys.encode(one)).as("%s", one).isEqualTo(keys.encode(other)));
        assertThatThrownBy(() -> keys.encode(new Pair(Set.of(1, 2), 3))).hasMessageContaining("cannot hold a collection");
    }

    @Test
    void aClassThatIsNotListedIsNeitherStoredNorLoaded() {
        Encoding<Object> strict = encoding(false, "io.leasehold.*, io.leasehold.jc.**, " + Pair.class.getName());
        for (Object value : List.of(Size.SMALL, List.of(new Point(1)), new Pair(1, Size.SMALL), new Size[0][], new Pair(1, Point.class))) {
            byte[] bytes = encoding(false, "io.**").encode(value);
            assertThatThrownBy(() -> strict.encode(value)).isInstanceOf(CacheException.class).hasMessageContaining("is not listed");
            assertThatThrownBy(() -> strict.decode(bytes)).isInstanceOf(CacheException.class).hasMessageContaining("is not listed");
        }
        assertThat(loaded).filteredOn(name -> !name.startsWith("java.lang.")).containsOnly(Pair.class.getName());
    }

    @Test
    void nestedArraysShareOneBoundOnWhatTheyAllocate() {
        Object nested = new byte[1000];
        for (int depth = 0; depth < 50; depth++) {
            nested = new Object[] {nested, null, null};
        }
        Encoding<Object> values = encoding(false, OURS);
        String bytes = HexFormat.of().formatHex(values.encode(nested));
        // Each array claims 4,096 elements, which is less than the bound for one.
        byte[] forged = HexFormat.of().parseHex(bytes.replace("007e000000000003", "007e000000001000"));
        assertThat(values.decode(HexFormat.of().parseHex(bytes))).isInstanceOf(Object[].class);
        assertThatThrownBy(() -> values.decode(forged)).hasMessageContaining("REJECTED");
    }

    @Test
    void aSerializedObjectWithAFieldOfAnotherReleaseIsNotChanged() {
        Encoding<Object> values = encoding(false, OURS);
        byte[] own = values.encode(List.of(new Pair(1, 2)));
        byte[] foreign = new String(own, ISO_8859_1).replace("second", "secund").getBytes(ISO_8859_1);
        assertThat(values.keepUnknown(new byte[1], own, own)).isEqualTo(own);
        assertThatThrownBy(() -> values.keepUnknown(new byte[1], foreign, own)).isInstanceOf(CacheException.class)
                .hasMessageContaining("would lose");
    }

    @Test
    void damagedBytesFailWithACacheException() {
        Encoding<Object> values = encoding(false, OURS);
        byte[] whole = values.encode(List.of(Map.of(Size.SMALL, new Point(1)), new Pair(new long[1], "a")));
        for (int i = 0; i < whole.length; i++) {
            byte[] damaged = whole.clone();
            damaged[i] = Byte.MAX_VALUE;
            assertThat(catchThrowable(() -> values.decode(damaged))).as("byte %d", i).satisfiesAnyOf(
                    thrown -> assertThat(thrown).isNull(), thrown -> assertThat(thrown).isInstanceOf(CacheException.class));
        }
    }
}
