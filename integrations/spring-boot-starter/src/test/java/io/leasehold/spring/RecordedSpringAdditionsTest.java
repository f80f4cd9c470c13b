package io.leasehold.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import com.google.common.base.Splitter;
import io.leasehold.integration.internal.CacheKeys;
import io.leasehold.integration.internal.FailSafeCaches;
import io.leasehold.integration.internal.ObjectValues;
import io.leasehold.integration.internal.Warnings;
import io.leasehold.spring.SharedSession.Stored;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.core.serializer.support.SerializationDelegate;
import org.springframework.session.events.AbstractSessionEvent;

/// Pins what 0.5.0 added to the forms of [RecordedSpringTest]: the marks on values, the JDK's values that are not `Serializable`, the
/// notices of sessions, and the tree of a principal's sessions.
///
/// A line of the recording has a structure, its value codec, a key and a value. It names the nested class, which must stay as it is.
@Timeout(120)
final class RecordedSpringAdditionsTest {
    private static final Path RECORDING = Path.of("src/test/resources/recorded-0.5.0.tsv");
    private static final Duration TIMEOUT = Duration.ofSeconds(100);
    private static final Duration INTERVAL = Duration.ofMinutes(30);
    private static final String BUILT_IN = "built-in";
    private static final String CUSTOM = "custom";
    private static final String EVENTS = "sessions/events";
    private static final String PRINCIPALS = "sessions/principals";
    /// They fill the list under the principal's name and the root of its tree.
    private static final List<String> IDS = IntStream.range(0, 131).mapToObj(Integer::toString).toList();
    private static final SerializationDelegate SERIALIZER = new SerializationDelegate(
            (value, out) -> out.write(value.toString().getBytes(UTF_8)), in -> new String(in.readAllBytes(), UTF_8));

    /// It is equal only to itself, so its entry names an owner.
    static final class Visitor {
    }

    private final Visitor owner = new Visitor();
    private String nextId = "";
    @AutoClose
    private final Leasehold client = Leasehold.embedded();
    @AutoClose
    private final SharedSessions sessions = new SharedSessions(client, new SessionSettings(true, "sessions", 0, TIMEOUT, null),
            new SharedSessions.Parts(values(SERIALIZER), new Warnings("a session", System::nanoTime), () -> nextId, INTERVAL,
                    InstantSource.fixed(Instant.parse("2000-02-29T12:00:00Z"))));

    /// Writes a new recording to the named file. The class path must have the classes of a release.
    public static void main(String[] words) throws IOException {
        List<String> lines = new ArrayList<>(new RecordedSpringAdditionsTest().storeEntries());
        lines.addAll(new RecordedSpringAdditionsTest().storeNotices());
        lines.addAll(new RecordedSpringAdditionsTest().storePrincipals());
        Files.write(Path.of(words[0]), lines, CREATE_NEW);
    }

    private static StoredValues values(SerializationDelegate custom) {
        return new StoredValues(new ObjectValues("io.leasehold.spring.*", "", Shop.class.getClassLoader()), custom);
    }

    /// Passes a cache without and one with the application's serializer. Each owner gets the same identity, as if this process had
    /// written the recording.
    private void withCaches(BiConsumer<Cache, Cache> action) {
        new ApplicationContextRunner().withUserConfiguration(Shop.class)
                .withBean(Leasehold.class, () -> client, bean -> bean.setDestroyMethodName(""))
                .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
                .withPropertyValues("leasehold.cache.timeout=30s").run(shop -> {
                    FailSafeCaches stores = shop.getBean(FailSafeCaches.class);
                    CacheKeys keys = new CacheKeys(() -> 7);
                    action.accept(new SpringCaches(stores, keys, values(null), Commits.AT_ONCE, false, Runnable::run).getCache(BUILT_IN),
                            new SpringCaches(stores, keys, values(SERIALIZER), Commits.AT_ONCE, false, Runnable::run).getCache(CUSTOM));
                });
    }

    private Map<Object, Object> builtInEntries() {
        return Map.of(owner, "owned", 1, OptionalInt.of(1), 2, OptionalLong.empty(), 3, OptionalDouble.of(1.5), 4, UTF_8, 5, Path.of("a"));
    }

    private Map<Object, Object> customEntries() {
        return Map.of(owner, "owned", 1, "grüß");
    }

    private List<String> storeEntries() {
        withCaches((builtIn, custom) -> {
            builtInEntries().forEach(builtIn::put);
            customEntries().forEach(custom::put);
        });
        return storedLines(BUILT_IN, CUSTOM);
    }

    private SharedSession save(String id) {
        nextId = id;
        SharedSession session = sessions.createSession();
        session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "ann");
        sessions.save(session);
        return session;
    }

    /// Returns once the events are on, which the notice of an earlier session shows.
    private List<String> listen() {
        List<String> heard = new CopyOnWriteArrayList<>();
        save("earlier");
        sessions.events.start(this, published -> {
            AbstractSessionEvent event = (AbstractSessionEvent) published;
            heard.add(event.getClass().getSimpleName() + " " + event.getSessionId() + " "
                    + event.getSession().getAttribute(PRINCIPAL_NAME_INDEX_NAME));
        });
        Await.until(TIMEOUT, "the earlier session has a notice", () -> notices().containsKey("earlier"));
        return heard;
    }

    private Map<String, Notice> notices() {
        return client.map(EVENTS, Codec.UTF_8, Codec.ofRecord(Notice.class)).events().open();
    }

    private List<String> storeNotices() {
        List<String> _ = listen();
        save("created");
        sessions.deleteById(save("deleted").getId());
        SharedSession moved = save("moved");
        nextId = "renamed";
        moved.changeSessionId();
        sessions.save(moved);
        assertThat(sessions.events.writes.awaitAll(TIMEOUT)).isTrue();
        // Only the passing of time leads to these two.
        Stored session = notices().get("created").session();
        notices().putAll(Map.of("missing", Notice.of(Notice.MISSING, Notice.PAST, session),
                "expired", Notice.of(Notice.EXPIRED, Notice.PAST, session)));
        return storedLines(EVENTS);
    }

    private List<String> storePrincipals() {
        IDS.forEach(this::save);
        return storedLines(PRINCIPALS);
    }

    private Map<String, byte[]> open(String name, String codec) {
        return switch (name) {
            case BUILT_IN, CUSTOM -> client.cache(name, Codec.UTF_8, Codec.raw(codec)).open().asMap();
            case EVENTS -> client.map(name, Codec.UTF_8, Codec.raw(codec)).events().open();
            default -> client.map(name, Codec.UTF_8, Codec.raw(codec)).open();
        };
    }

    /// A zero in a key would make the recording a binary file.
    private List<String> storedLines(String... names) {
        return client.list().stream().filter(info -> List.of(names).contains(info.name()))
                .flatMap(info -> open(info.name(), info.codecs().getLast()).entrySet().stream().map(entry -> String.join("\t", info.name(),
                        info.codecs().getLast(), entry.getKey().replace("\0", "\\0"), HexFormat.of().formatHex(entry.getValue()))))
                .sorted().toList();
    }

    private static List<String> recorded(String... names) throws IOException {
        List<String> lines = Files.readAllLines(RECORDING).stream()
                .filter(line -> List.of(names).contains(line.substring(0, line.indexOf('\t')))).toList();
        assertThat(lines).isNotEmpty();
        return lines;
    }

    private void load(String... names) throws IOException {
        recorded(names).stream().map(Splitter.on('\t')::splitToList).forEach(fields ->
                open(fields.get(0), fields.get(1)).put(fields.get(2).replace("\\0", "\0"), HexFormat.of().parseHex(fields.get(3))));
    }

    @Test
    void itStoresTheEntriesThatTheReleaseStored() throws IOException {
        assertThat(storeEntries()).containsExactlyElementsOf(recorded(BUILT_IN, CUSTOM));
    }

    @Test
    void theEntriesOfTheReleaseAreHits() throws IOException {
        load(BUILT_IN, CUSTOM);
        withCaches((builtIn, custom) -> {
            builtInEntries().forEach((key, value) -> assertThat(builtIn.get(key, Object.class)).isEqualTo(value));
            customEntries().forEach((key, value) -> assertThat(custom.get(key, Object.class)).isEqualTo(value));
        });
    }

    @Test
    void itStoresTheNoticesThatTheReleaseStored() throws IOException {
        assertThat(storeNotices()).containsExactlyElementsOf(recorded(EVENTS));
    }

    @Test
    void theNoticesOfTheReleaseReachTheListeners() throws IOException {
        List<String> heard = listen();
        load(EVENTS);
        Await.until(TIMEOUT, "three events have come", () -> heard.size() >= 3);
        assertThat(heard).containsExactlyInAnyOrder("SessionCreatedEvent created ann", "SessionDeletedEvent deleted ann",
                "SessionExpiredEvent expired ann");
    }

    @Test
    void itListsAPrincipalsSessionsAsTheReleaseDid_andFindsThemByItsLists() throws IOException {
        assertThat(storePrincipals()).containsExactlyElementsOf(recorded(PRINCIPALS));
        client.map(PRINCIPALS, Codec.UTF_8, Codec.mapOf(Codec.UTF_8, Codec.LONG)).open().clear();
        assertThat(sessions.findByPrincipalName("ann")).isEmpty();

        load(PRINCIPALS);

        assertThat(sessions.findByPrincipalName("ann")).containsOnlyKeys(IDS);
    }
}
