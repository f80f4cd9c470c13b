package io.leasehold.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Maps;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeSettings;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteCache;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Certificates;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.configuration.MutableCacheEntryListenerConfiguration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import javax.cache.integration.CacheLoader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A process that is cut off from its node, which keeps the entries meanwhile.
@Timeout(180)
@Tag("system")
final class OutagesTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final NodeOptions NODE = NodeOptions.ofMemory(64 << 20);

    private final List<CacheManager> managers = new ArrayList<>();
    private MemoryNode node;
    private Relay relay;
    private Leasehold direct;
    private RemoteCache<String, String> entries;

    @BeforeEach
    void start() throws IOException {
        node = MemoryNode.start(NODE.withDevice(NODE.device().withLinks(Link.TCP)));
        relay = new Relay(node.address().port());
        direct = Leasehold.connect(node.address().toString());
        entries = direct.cache("c", Codec.UTF_8, Codec.UTF_8).open();
    }

    @AfterEach
    void stop() {
        relay.restore();
        managers.forEach(CacheManager::close);
        direct.close();
        relay.close();
        node.close();
    }

    private CacheManager manager(String address, String... settings) {
        Properties properties = new Properties();
        for (int i = 0; i < settings.length; i += 2) {
            properties.setProperty("leasehold.jcache." + settings[i], settings[i + 1]);
        }
        managers.add(new LeaseholdCachingProvider().getCacheManager(URI.create("leasehold://" + address), null, properties));
        return managers.getLast();
    }

    private CacheManager impatient() {
        return manager(relay.address(), "timeout", "300ms");
    }

    private static MutableConfiguration<String, String> texts() {
        return new MutableConfiguration<String, String>().setTypes(String.class, String.class);
    }

    /// Repeats a step that the short timeout may end on a busy machine.
    private static void eventually(Runnable step) {
        Await.until(LONG, "the cache is available", () -> {
            try {
                step.run();
                return true;
            } catch (CacheException _) {
                return false;
            }
        });
    }

    private static final class Echo implements CacheLoader<String, String> {
        @Override
        public String load(String key) {
            return key;
        }

        @Override
        public Map<String, String> loadAll(Iterable<? extends String> keys) {
            return Maps.toMap(ImmutableList.<String>copyOf(keys), this::load);
        }
    }

    @Test
    void anApplicationStartsWithoutItsNode_andJoinsItLater() {
        entries.put("evicted", "old");
        entries.put("kept", "old");
        List<String> heard = new CopyOnWriteArrayList<>();
        CacheEntryCreatedListener<String, String> listener = events -> events.forEach(event -> heard.add(event.getKey()));
        relay.cut();

        CacheManager manager = impatient();
        Cache<String, String> cache = manager.createCache("c", texts()
                .addCacheEntryListenerConfiguration(new MutableCacheEntryListenerConfiguration<>(() -> listener, null, false, true)));
        Cache<String, String> loading = manager.createCache("loading", texts().setReadThrough(true).setCacheLoaderFactory(Echo::new));
        Cache<String, Long> mistyped = manager.createCache("mistyped", new MutableConfiguration<String, Long>()
                .setTypes(String.class, Long.class));

        assertThat(loading.get("a")).isEqualTo("a");
        assertThat(loading.getAll(Set.of("b"))).isEqualTo(Map.of("b", "b"));
        assertThatThrownBy(() -> cache.get("kept")).isInstanceOf(CacheException.class).hasCauseInstanceOf(NodeUnavailableException.class);
        assertThatThrownBy(() -> cache.remove("evicted")).isInstanceOf(CacheException.class);
        assertThatThrownBy(() -> manager(relay.address(), "maximum-size", "0").createCache("c", texts()))
                .hasMessageContaining("maximum-size");
        direct.cache("mistyped", Codec.UTF_8, Codec.UTF_8).open().close();
        relay.restore();

        eventually(() -> assertThat(cache.getAll(Set.of("evicted", "kept"))).containsOnlyKeys("kept"));
        entries.put("new", "1");
        Await.until(LONG, "the listener hears", () -> heard.contains("new"));
        Await.until(LONG, "the other codec is reported", () -> {
            try {
                return mistyped.containsKey("a");
            } catch (CacheException e) {
                return e.getCause() instanceof IllegalArgumentException;
            }
        });
    }

    @Test
    void refusedCredentialsEndTheStart(@TempDir Path directory) {
        Certificates authority = new Certificates(directory);
        Certificates.Pair own = authority.issue("node");
        Tls tls = Tls.builder().certificate(own.certificate(), own.key()).trust(authority.authority()).build();
        try (MemoryNode guarded = MemoryNode.start(NODE, NodeSettings.builder().tls(tls).build())) {
            CacheManager manager = manager("127.0.0.1:" + guarded.address().port(), "tls-ca", authority.authority().toString());

            assertThatThrownBy(() -> manager.createCache("c", texts())).hasCauseInstanceOf(AccessDeniedException.class);
            assertThat(manager.getCacheNames()).isEmpty();
        }
    }

    @Test
    void aFailedChangeRemovesItsKeysWhenTheNodeReturns() {
        Cache<String, String> cache = impatient().createCache("c", texts());
        List<String> stale = List.of("removed", "put", "all removed", "all put");
        stale.forEach(key -> entries.put(key, "old"));
        entries.put("kept", "old");
        eventually(() -> cache.containsKey("kept"));
        relay.cut();

        for (Runnable change : List.<Runnable>of(() -> cache.remove("removed"), () -> cache.put("put", "new"),
                () -> cache.removeAll(Set.of("all removed")), () -> cache.putAll(Map.of("all put", "new")),
                () -> cache.replace("kept", "old", "new"))) {
            assertThatThrownBy(change::run).isInstanceOf(CacheException.class);
        }
        relay.restore();

        eventually(() -> assertThat(cache.get("removed")).isNull());
        Await.until(LONG, "other processes miss the keys", () -> entries.asMap().getAll(stale).isEmpty());
        assertThat(entries.get("kept")).isEqualTo("old");
    }

    @Test
    void aFailedClearAndTooManyFailedRemovalsClearTheCacheWhenTheNodeReturns() {
        Cache<String, String> cache = impatient().createCache("c", texts());
        Set<String> many = IntStream.range(0, 20_000).mapToObj(Integer::toString).collect(Collectors.toSet());
        for (Consumer<Cache<String, String>> change : List.<Consumer<Cache<String, String>>>of(Cache::clear, Cache::removeAll,
                all -> all.removeAll(many))) {
            eventually(() -> cache.containsKey("a"));
            entries.put("a", "old");
            relay.cut();

            assertThatThrownBy(() -> change.accept(cache)).isInstanceOf(CacheException.class);
            relay.restore();

            eventually(() -> assertThat(cache.get("a")).isNull());
        }
    }
}
