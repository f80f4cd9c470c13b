package io.leasehold.integration.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Serializable;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Currency;
import java.util.Date;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ObjectValuesTest {
    private static final String OWN = "io.leasehold.integration.**";

    private final ObjectValues values = new ObjectValues(OWN, "", getClass().getClassLoader());

    private record Reply<T>(T data) {
    }

    private record Old(String name) implements Serializable {
    }

    private record New(String name, Integer size) implements Serializable {
    }

    private record PlainOld(String name) {
    }

    private record PlainNew(Integer name) {
    }

    private static final class Counts implements Serializable {
        private static final long serialVersionUID = 1;

        int kept = 10;
        int added = 1;
    }

    private static final class Bean {
        final List<Object> parts = new ArrayList<>();
    }

    @Test
    void ordinaryValuesComeBackEqual_andInTheirOrder() {
        Map<String, Integer> ordered = new LinkedHashMap<>();
        List.of("starter", "main course", "dessert").forEach(dish -> ordered.put(dish, ordered.size()));
        for (Object value : Arrays.asList(null, "a", new Reply<>(new Reply<>(Date.from(Instant.EPOCH))), Optional.of(new Reply<>(1)),
                new Reply<>(Optional.empty()), new Reply<>(ordered), ordered.keySet(), new ArrayList<>(List.of(1, 2)).subList(0, 1),
                new TreeSet<>(List.of(2, 1)).descendingSet(), Set.of(new Reply<>(Currency.getInstance("EUR"))), new Old("a"),
                ZonedDateTime.of(2020, 1, 1, 0, 0, 0, 0, ZoneId.of("Europe/Paris")), new ConcurrentHashMap<>(Map.of(1, BigDecimal.TEN)),
                EnumSet.of(DayOfWeek.MONDAY), Locale.FRANCE, URI.create("a:b"), Map.entry(1, 2))) {
            Object copy = values.decode(values.encode(value));
            assertThat(copy).isEqualTo(value);
            assertThat(String.valueOf(copy)).isEqualTo(String.valueOf(value));
        }
    }

    @Test
    void aBeanMayShareItsParts_butNotContainItself() {
        Bean inner = new Bean();
        Bean outer = new Bean();
        outer.parts.addAll(List.of(inner, inner));

        Bean copy = (Bean) values.decode(values.encode(outer));

        assertThat(copy.parts.getFirst()).isInstanceOf(Bean.class).isSameAs(copy.parts.getLast());
        inner.parts.add(new Reply<>(outer));
        assertThatThrownBy(() -> values.encode(outer)).hasMessageContaining("refers to itself");
    }

    @Test
    void aReaderLoadsNoClassThatIsNotListed() {
        List<String> loaded = new ArrayList<>();
        ObjectValues strict = new ObjectValues("shop.**", "", new ClassLoader(getClass().getClassLoader()) {
            @Override
            public Class<?> loadClass(String name) throws ClassNotFoundException {
                loaded.add(name);
                return super.loadClass(name);
            }
        });

        for (Object value : List.of(new Old("a"), new PlainOld("a"), new Old[0], List.of(Old.class))) {
            assertThatThrownBy(() -> strict.decode(values.encode(value))).hasMessageContaining("Old is not listed");
            assertThatThrownBy(() -> strict.encode(value)).hasMessageContaining("Old is not listed");
        }

        assertThat(loaded).isNotEmpty().noneMatch(name -> name.contains("Old"));
    }

    @Test
    void aRecordWithOtherComponentsIsRefused() {
        for (Object value : List.of(new Old("a"), new PlainOld("a"))) {
            byte[] ofAnotherRelease = new String(values.encode(value), StandardCharsets.ISO_8859_1).replace("Old", "New")
                    .getBytes(StandardCharsets.ISO_8859_1);
            assertThatThrownBy(() -> values.decode(ofAnotherRelease)).hasMessageContaining("New was stored with other");
        }
        assertThat(List.of(new New("a", 1), new PlainNew(1))).allMatch(value -> value.equals(values.decode(values.encode(value))));
    }

    @Test
    void aSerializableBeanIsReadInTheFormsOfTwoReleases() {
        byte[] current = values.encode(new Counts());
        byte[] former = new String(current, StandardCharsets.ISO_8859_1).replace("added", "aside").getBytes(StandardCharsets.ISO_8859_1);

        assertThat(List.of(current, former, current, former)).map(bytes -> (Counts) values.decode(bytes))
                .map(counts -> counts.kept + counts.added).containsExactly(11, 10, 11, 10);
    }

    @Test
    void whatIsCutIsRefused() {
        byte[] bytes = values.encode(new Reply<>(List.of("a", new Old("b"))));
        IntStream.range(0, bytes.length).forEach(length -> assertThatThrownBy(() -> values.decode(Arrays.copyOf(bytes, length)))
                .isInstanceOf(IllegalArgumentException.class));
    }
}
