package io.leasehold.hibernate;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.leasehold.hibernate.Model.Rate;
import io.leasehold.hibernate.Model.Stock;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.hibernate.KeyType;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Pins the regions of entities, collections, natural ids, queries and tables to the names, keys and values that 0.4.0 stored.
///
/// A line of the recording has a cache, its value codec, a key and a value. Values begin with a digest of the [Model] and of Hibernate's
/// version. When either changes, 0.4.0 has to write the recording again.
@Timeout(120)
@Tag("system")
final class RecordedRegionsTest {
    private static final Path RECORDING = Path.of("src/test/resources/recorded-0.4.0.tsv");
    private static final Model.RateKey READ = new Model.RateKey(1, Model.Size.M);
    private static final Model.RateKey HELD = new Model.RateKey(2, Model.Size.S);

    /// Writes a new recording to the named file. The class path must have the classes of a release.
    public static void main(String[] words) throws IOException {
        Files.write(Path.of(words[0]), store(), CREATE_NEW);
    }

    /// Each has an empty database of its own.
    private static SessionFactory factory(Leasehold client) {
        Configuration configuration = new Configuration().addAnnotatedClasses(Stock.class, Rate.class);
        configuration.getProperties().putAll(Map.of("hibernate.connection.url", "jdbc:h2:mem:" + UUID.randomUUID(),
                "hibernate.hbm2ddl.auto", "create-only", "hibernate.cache.use_query_cache", "true",
                "hibernate.cache.region.factory_class", new LeaseholdRegionFactory(new SharedLog.Sources(() -> 0, () -> 0x4444_0000)),
                "hibernate.leasehold.client", client, "hibernate.leasehold.timeout", "30s"));
        return configuration.buildSessionFactory();
    }

    private static void persist(Session session) {
        Stock stock = new Stock();
        stock.id = 1;
        stock.amount = 12;
        stock.code = "Äpfel";
        stock.tags.add("fruit");
        session.persist(stock);
        for (Model.RateKey key : List.of(READ, HELD)) {
            Rate rate = new Rate();
            rate.id = key;
            rate.amount = 250;
            session.persist(rate);
        }
    }

    private static void assertReads(Session session) {
        Stock stock = session.find(Stock.class, "Äpfel", KeyType.NATURAL);
        assertThat(stock).isNotNull();
        assertThat(List.<Object>of(stock.id, stock.amount, Set.copyOf(stock.tags))).containsExactly(1L, 12L, Set.of("fruit"));
        assertThat(session.find(Rate.class, READ).amount).isEqualTo(250);
        assertThat(session.createQuery("select amount from Stock where id = :id", Long.class).setParameter("id", 1L).setCacheable(true)
                .list()).containsExactly(12L);
    }

    private static List<String> store() {
        try (Leasehold client = Leasehold.embedded(); SessionFactory factory = factory(client)) {
            factory.inTransaction(RecordedRegionsTest::persist);
            factory.inTransaction(session -> session.find(Rate.class, HELD).amount++);
            // A first read may only learn the version of a log.
            factory.inTransaction(RecordedRegionsTest::assertReads);
            factory.inTransaction(RecordedRegionsTest::assertReads);
            return factory.fromTransaction(session -> {
                // The logs have a hold until the commit.
                session.find(Rate.class, HELD).amount++;
                session.flush();
                return client.list().stream().flatMap(info -> linesOf(client, info.name(), info.codecs().getLast())).sorted().toList();
            });
        }
    }

    private static Stream<String> linesOf(Leasehold client, String name, String codec) {
        return open(client, name, codec).entrySet().stream()
                .map(entry -> String.join("\t", name, codec, entry.getKey(), HexFormat.of().formatHex(entry.getValue())));
    }

    private static Map<String, byte[]> open(Leasehold client, String name, String codec) {
        return client.cache(name, Codec.UTF_8, Codec.raw(codec)).open().asMap();
    }

    @Test
    void itStoresWhatTheReleaseStored() throws IOException {
        assertThat(store()).containsExactlyElementsOf(Files.readAllLines(RECORDING));
    }

    @Test
    void theEntriesOfTheReleaseAnswerInPlaceOfTheDatabase() throws IOException {
        try (Leasehold client = Leasehold.embedded()) {
            for (String line : Files.readAllLines(RECORDING)) {
                List<String> fields = Splitter.on('\t').splitToList(line);
                open(client, fields.get(0), fields.get(1)).put(fields.get(2), HexFormat.of().parseHex(fields.get(3)));
            }
            try (SessionFactory factory = factory(client)) {
                factory.inTransaction(RecordedRegionsTest::assertReads);
            }
        }
    }
}
