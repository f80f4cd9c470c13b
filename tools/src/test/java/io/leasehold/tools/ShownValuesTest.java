package io.leasehold.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.integration.internal.ObjectValues;
import io.leasehold.jcache.LeaseholdCachingProvider;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemotePriorityQueue;
import io.leasehold.tools.display.StoredText;
import java.io.IOException;
import java.io.Serializable;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.IntStream;
import javax.cache.Cache;
import javax.cache.configuration.MutableConfiguration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The real codecs write all values here, so that the command line cannot drift from their formats.
@Timeout(120)
@Tag("system")
final class ShownValuesTest {
    private static final String SPRING = "spring-object/1";

    @AutoClose
    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20));
    @AutoClose
    private final Leasehold client = Leasehold.connect(node.address().toString());
    private final Shell shell = new Shell(node.address());
    private final ObjectValues spring = new ObjectValues("io.leasehold.tools.*", "", getClass().getClassLoader());

    record Order(String item, long price, int number) {
    }

    record Basket(List<Order> orders, Map<String, DayOfWeek> days, Optional<LocalDate> due, List<List<String>> rare) {
    }

    record Book(String title, String alias, BigDecimal price, DayOfWeek day) implements Serializable {
    }

    @Test
    void anEvolvingRecordShowsItsComponents() {
        client.map("m", Codec.UTF_8, Codec.ofEvolvingRecord(Basket.class)).open().put("k", new Basket(List.of(new Order("t\"ea", 250, 1)),
                Map.of("a", DayOfWeek.MONDAY), Optional.of(LocalDate.EPOCH), List.of()));
        assertThat(shell.ok("get", "m", "k", "--components", "orders,days,due,rare,item,price,number"))
                .isEqualTo("Basket{orders=[{item=\"t\"\"ea\", price=250L, number=1}], days={\"a\"=MONDAY}, due=LocalDate(1970-01-01),"
                        + " rare=0x0100000000}");
        assertThat(shell.ok("scan", "m")).containsPattern("#\\p{XDigit}{8}=250L");
        assertThat(shell.ok("get", "m", "k", "--json")).matches("\\{\"value\":\"0x\\p{XDigit}+\",\"valueText\":\"Basket.*");
    }

    @Test
    void bytesShowAsText_andEachKeyCanBeTypedBack() {
        Map<byte[], byte[]> map = client.map("m", Codec.BYTES, Codec.BYTES).open();
        Map.of("grüß", "grüß", "0x41", "0x30783431", "a\nb", "0x610a62", "\0", "0x00", "", "0x", "-x", "0x2d78").forEach((key, shown) -> {
            map.put(key.getBytes(UTF_8), "tea\n".getBytes(UTF_8));
            assertThat(shell.ok("scan", "m", "--match", shown)).isEqualTo(shown + "\ttea\\n");
            assertThat(shell.ok("get", "m", shown, "--json")).isEqualTo("{\"value\":\"0x7465610a\",\"valueText\":\"tea\\n\"}");
        });
        shell.ok("put", "text", "a\\n\n\033$", "");
        String printed = shell.ok("scan", "text");
        shell.fails(3, "--escaped", "get", "text", printed);
        shell.fails(2, "a backslash begins", "remove", "text", "--escaped", "\\0");
        shell.ok("remove", "text", "--escaped", printed);
    }

    @Test
    void aJCacheShowsItsObjects_andFindsAKeyByItsText() {
        Properties settings = new Properties();
        settings.putAll(Map.of("leasehold.jcache.nodes", node.address().toString(),
                "leasehold.jcache.classes", "io.leasehold.tools.*, java.util.*, java.lang.*"));
        try (LeaseholdCachingProvider provider = new LeaseholdCachingProvider()) {
            Cache<Object, Object> cache = provider.getCacheManager(null, null, settings).createCache("c", new MutableConfiguration<>());
            cache.putAll(Map.of(7, new Order("tea", 250, 1), 7L, List.of("a", true), "7", new TreeMap<>(Map.of("a", 1))));
            String name = client.list().getFirst().name();
            assertThat(shell.ok("scan", name, "--components", "item,price,number").lines())
                    .containsExactlyInAnyOrder("7\tOrder{item=\"tea\", price=250L, number=1}", "7L\t[\"a\", true]", "\"7\"\t{\"a\"=1}");
            shell.ok("remove", name, "7L");
            assertThat(List.<Object>of(7, 7L, "7")).filteredOn(cache::containsKey).containsExactly(7, "7");
            shell.fails(3, "no key", "get", name, "7L");
            assertThat(shell.ok("info", name).lines()).contains("kind: cache");
            assertThat(shell.ok("info", name, "--json")).contains("\"kind\":\"other\"", "\"kindName\":\"cache\"");
        }
    }

    @Test
    void springsValuesShowTheirFields_unlessTheyAreCutShort() {
        byte[] bytes = spring.encode(List.of(new Order("tea", 250, 1), new Book("a", "a", new BigDecimal("-1.50"), DayOfWeek.MONDAY),
                Map.of("k", Optional.of(2.5))));
        assertThat(StoredText.of(SPRING, bytes, List.of())).contains("[Order{item=\"tea\", price=250L, number=1},"
                + " Book{alias=\"a\", day=DayOfWeek.MONDAY, price=BigDecimal(-1.50), title=\"a\"}, {\"k\"=Optional[2.5]}]");
        assertThat(IntStream.range(0, bytes.length)).allMatch(end -> StoredText.of(SPRING, Arrays.copyOf(bytes, end), List.of()).isEmpty());
    }

    @Test
    void referencesCannotMakeAnEndlessText() {
        List<Object> list = new ArrayList<>();
        list.add(List.of(list));
        assertThat(StoredText.of(SPRING, spring.encode(list), List.of())).contains("[[(cycle)]]");
        for (int i = 0; i < 40; i++) {
            list = new ArrayList<>(List.of(list, list));
        }
        assertThat(StoredText.of(SPRING, spring.encode(list), List.of())).isEmpty();
    }

    @Test
    void aPriorityQueueIsNamedScannedAndPopped(@TempDir Path data) throws IOException {
        try (Shell.Node durable = Shell.Node.start("--data", data); Leasehold program = Leasehold.connect(durable.address())) {
            Shell there = new Shell(durable.address());
            RemotePriorityQueue<String> votes = program.priorityQueue("votes", Codec.UTF_8).replicas(1).open();
            Map.of("tea", 2, "coffee", 5).forEach(votes::insert);
            assertThat(there.ok("ls")).containsPattern("votes +priority-queue ");
            assertThat(there.ok("ls", "--json")).contains("\"kind\":\"object\"", "\"kindName\":\"priority-queue\"");
            assertThat(there.ok("scan", "votes")).isEqualTo("coffee\t5\ntea\t2");
            there.fails(2, "--wait", "pop", "votes", "--wait", "1s");
            assertThat(there.ok("pop", "votes", "--json")).isEqualTo("{\"value\":\"coffee\",\"priority\":5}");
            assertThat(there.ok("pop", "votes")).isEqualTo("tea");
            there.fails(3, "is empty", "pop", "votes");

            IntStream.range(0, 1025).parallel().forEach(i -> votes.insert("e" + i, i));
            there.fails(1, "has more", "scan", "votes");
            assertThat(there.ok("scan", "votes", "--limit", 1)).isEqualTo("e1024\t1024");

            program.priorityQueue("orders", Codec.ofEvolvingRecord(Order.class)).replicas(1).open().insert(new Order("tea", 250, 1), 1);
            assertThat(there.ok("pop", "orders")).startsWith("Order{").contains("=\"tea\"");
        }
    }
}
