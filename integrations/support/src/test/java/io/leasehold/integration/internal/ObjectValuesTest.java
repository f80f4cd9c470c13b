package io.leasehold.integration.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.Serializable;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Currency;
import java.util.Date;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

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

    @Test
    void theJdksValuesComeBack() throws IOException {
        for (Object value : List.of(TimeZone.getTimeZone("Europe/Paris"), GregorianCalendar.from(Instant.EPOCH.atZone(ZoneId.of("Cuba"))),
                InetAddress.getLoopbackAddress(), InetAddress.ofLiteral("::1"), InetSocketAddress.createUnresolved("shop", 1),
                OptionalInt.of(1), OptionalLong.empty(), OptionalDouble.of(0.5), StandardCharsets.UTF_16, Path.of("a/b"), new File("a"),
                Stream.of(1, null).toList(), BitSet.valueOf(new long[] {5}), Collections.synchronizedMap(new HashMap<>(Map.of(1, 2))),
                Stream.iterate(new Step(null), Step::new).skip(120).findFirst().orElseThrow())) {
            assertThat(values.decode(values.encode(value))).isEqualTo(value);
        }
    }

    private record Step(Step before) implements Serializable {
    }

    /// Its `hashCode` leaves the others alone, however densely they refer to each other.
    private static final class Member implements Serializable {
        private static final long serialVersionUID = 1;

        final HashSet<Member> friends = new HashSet<>();
    }

    /// It leaves out the field that its description has.
    private static final class SelfWritten implements Serializable {
        private static final long serialVersionUID = 1;

        long number = 7;

        private void writeObject(ObjectOutputStream out) throws IOException {
            out.writeByte((int) number);
        }

        private void readObject(ObjectInputStream in) throws IOException {
            number = in.readByte();
        }
    }

    @Test
    void anApplicationsOwnGraphsAndFormsComeBack() {
        List<Member> members = Stream.generate(Member::new).limit(60).toList();
        members.forEach(member -> member.friends.addAll(members));

        assertThat(((Member) values.decode(values.encode(members.getFirst()))).friends).hasSize(60);
        assertThat((List<?>) values.decode(values.encode(List.of(new SelfWritten(), "after it")))).hasSize(2);
    }

    @Test
    void whatCannotBeReadIsNotWritten() {
        assertThatThrownBy(() -> values.encode(Stream.iterate(new Step(null), Step::new).skip(600).findFirst().orElseThrow()))
                .isInstanceOf(IllegalArgumentException.class);
    }

    /// Writes as another program would, which checks nothing.
    private static byte[] unchecked(Object value) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes) {
            @Override
            protected void writeClassDescriptor(ObjectStreamClass description) throws IOException {
                ClassDescriptions.write(description, this);
            }
        }) {
            out.writeObject(value);
        }
        return bytes.toByteArray();
    }

    private static Object inSet(Consumer<List<Object>> fill) {
        List<Object> list = new ArrayList<>();
        Set<Object> set = new HashSet<>(List.of(list));
        fill.accept(list);
        return set;
    }

    /// Each list holds the one around it twice, and is not complete when the innermost is hashed.
    @SuppressWarnings("JdkObsolete") // It has its first elements while it reads the others.
    private static Object sharingAncestors() {
        List<Object> outermost = new LinkedList<>();
        List<Object> outer = outermost;
        for (int level = 0; level < 60; level++) {
            List<Object> inner = new LinkedList<>(List.of(outer, outer));
            outer.add(inner);
            outer = inner;
        }
        List<Object> innermost = outer;
        innermost.add(inSet(list -> list.add(innermost)));
        return outermost;
    }

    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    @SuppressWarnings("ModifyingCollectionWithItself") // That is the case.
    void readingHasABoundOnItsWork() throws IOException {
        Object doubling = inSet(list -> list.add(Stream.<Object>iterate("", inner -> List.of(inner, inner)).skip(60).findFirst().get()));
        for (Object value : List.of(doubling, sharingAncestors(), inSet(list -> list.add(list)))) {
            byte[] bytes = unchecked(value);
            assertThatThrownBy(() -> values.decode(bytes)).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> values.decode(Arrays.copyOf(bytes, bytes.length - 1))).isInstanceOf(IllegalArgumentException.class);
        }
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(plain)) {
            out.writeObject(doubling);
        }
        ListedClasses jdk = new ListedClasses("java.**", getClass().getClassLoader());
        assertThatThrownBy(() -> CheckedInput.read(plain.toByteArray(), jdk::loadTrusted, (_, _) -> { })).hasMessageContaining("too long");
    }

    /// The JDK's own URLs are equal if the name service gives their hosts one address.
    @Test
    void noUrlAsksTheNameService() throws IOException {
        List<URL> urls = List.of(URI.create("http://localhost/a?b#c").toURL(), URI.create("http://127.0.0.1/a?b#c").toURL());

        List<?> copies = (List<?>) values.decode(values.encode(urls));

        assertThat(copies).hasToString(urls.toString());
        assertThat(new HashSet<>(copies)).hasSize(2);
        assertThat(values.decode(values.encode(copies))).isEqualTo(copies);
    }

    @Test
    void readersShareOnlyWhatNobodyCanChange() {
        byte[] fixed = values.encode(List.of(new Reply<>(Map.of(Instant.EPOCH, Optional.of(DayOfWeek.MONDAY))), new Old(null)));
        assertThat(values.decode(fixed)).isSameAs(values.decode(fixed));
        for (Object part : List.of(new byte[1], new Instant[0], new ArrayList<>(), new Bean(), new Counts(), Date.from(Instant.EPOCH),
                new AtomicLong(), Collections.unmodifiableList(Arrays.asList(new Bean())))) {
            for (Object value : List.of(part, new Reply<>(part), List.of(1, part), Map.of(1, part), Optional.of(part))) {
                byte[] bytes = values.encode(value);
                assertThat(values.decode(bytes)).isNotSameAs(values.decode(bytes));
            }
        }
    }
}
