package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Reading and keeping the remaining life of an entry, in each kind of map.
@Timeout(60)
@Tag("system")
final class RemainingLifeTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static TestCluster cluster;
    private static Leasehold client;

    @BeforeAll
    static void start(@TempDir Path root) {
        cluster = TestCluster.durable(root, 2).memory(64 << 20).startAll();
        cluster.awaitFormed();
        client = cluster.connect();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static RemoteHashMap<Integer, String> open(String name) {
        if (name.startsWith("cache")) {
            return client.cache(name, Codec.INT, Codec.UTF_8).open().asMap();
        }
        MapBuilder<Integer, String> builder = client.map(name, Codec.INT, Codec.UTF_8);
        builder = name.contains("replicated") ? builder.replicas(2) : builder;
        builder = name.contains("events") ? builder.events() : builder;
        builder = name.contains("near") ? builder.nearCache(NearCache.within(HOUR, 100)) : builder;
        return (name.contains("one-sided") ? builder.path(AccessPath.ONE_SIDED) : builder).open();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "one-sided", "near", "events", "near events", "cache", "replicated", "replicated near events"})
    void aReplacementKeepsTheLife_andTheEntryStillExpires(String name) {
        RemoteHashMap<Integer, String> map = open(name);
        assertThat(map.replaceKeepingTimeToLive(1, "none")).isNull();
        assertThat(map.remainingTimeToLive(1)).isEmpty();
        map.put(1, "old");
        assertThat(map.replaceKeepingTimeToLive(1, "new")).isEqualTo("old");
        assertThat(map.remainingTimeToLive(1)).hasValue(Duration.ZERO);

        for (String value : List.of("short", "long".repeat(30_000))) {
            map.put(1, "old", HOUR);
            assertThat(map.get(1)).isEqualTo("old");
            Duration before = map.remainingTimeToLive(1).orElseThrow();
            assertThat(map.replaceKeepingTimeToLive(1, value)).isEqualTo("old");
            assertThat(map.get(1)).isEqualTo(value);
            assertThat(map.remainingTimeToLive(1).orElseThrow()).isBetween(HOUR.minusMinutes(2), before);
        }

        map.put(1, "brief", Duration.ofMillis(300));
        Await.until(TestCluster.LONG, "the entry expires while it is written", () -> map.replaceKeepingTimeToLive(1, "again") == null);
        assertThat(map.remainingTimeToLive(1)).isEmpty();
        assertThat(map.get(1)).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"heard events", "heard replicated events"})
    void listenersHearOfTheUpdate_andOfTheExpiry(String name) {
        RemoteHashMap<Integer, String> map = open(name);
        List<String> heard = new CopyOnWriteArrayList<>();
        try (Subscription _ = map.listen(event -> heard.add(event.type()), () -> heard.add("gap"))) {
            map.put(1, "old", Duration.ofSeconds(2));
            assertThat(map.replaceKeepingTimeToLive(1, "new")).isEqualTo("old");
            Await.until(TestCluster.LONG, "the entry expires", () -> heard.size() == 3);
        }
        assertThat(heard).containsExactly("created", "updated", "expired");
    }

    @Test
    void eachTakesOneRoundTrip() {
        RemoteHashMap<Integer, String> map = open("counted");
        map.put(1, "old", HOUR);
        assertThat(map.replaceKeepingTimeToLive(1, "new")).isEqualTo("old");
        long before = roundTrips();
        for (int i = 0; i < 50; i++) {
            assertThat(map.replaceKeepingTimeToLive(1, "new")).isEqualTo("new");
            assertThat(map.remainingTimeToLive(1)).isPresent();
        }
        assertThat(roundTrips() - before).isBetween(100L, 140L);
    }

    private static long roundTrips() {
        return client.session().nodes().stream().mapToLong(node -> client.session().on(node).roundTrips()).sum();
    }
}
