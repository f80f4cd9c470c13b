package io.leasehold.integration.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteCache;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(180)
@ParameterizedClass
@ValueSource(booleans = {false, true})
@Tag("system")
class FailSafeCacheTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final byte[] OLD = {1};

    private final AtomicLong clock = new AtomicLong();
    @Parameter
    private boolean isDivided;
    private MemoryNode node;
    private Relay relay;
    private Leasehold client;
    private Leasehold direct;
    private RemoteCache<String, byte[]> entries;

    @BeforeEach
    void start() throws IOException {
        node = MemoryNode.start(NodeOptions.ofMemory(32 << 20));
        relay = new Relay(node.address().port());
        client = Leasehold.builder().nodes(relay.address()).lazy()
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP))).connect();
        direct = Leasehold.connect(node.address().toString());
        entries = direct.cache("cache", Codec.UTF_8, Codec.BYTES).open();
        entries.put("changed", OLD);
        entries.put("other", OLD);
    }

    @AfterEach
    void stop() {
        relay.restore();
        client.close();
        direct.close();
        relay.close();
        node.close();
    }

    private FailSafeCache open() {
        return new FailSafeCache("cache", () -> client.cache("cache", Codec.UTF_8, Codec.BYTES), isDivided, Duration.ofMillis(300),
                clock::get);
    }

    private static void awaitUp(FailSafeCache cache) {
        Await.until(LONG, "the cache is available", () -> cache.trouble().isEmpty());
    }

    private static boolean evict(FailSafeCache cache, String key) {
        return cache.change(Set.of(key), remote -> remote.remove(key));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEvictionDuringAnOutageTakesEffectBeforeTheNextRead(boolean isSilent) {
        try (FailSafeCache cache = open()) {
            awaitUp(cache);
            (isSilent ? (Runnable) relay::hold : (Runnable) relay::cut).run();

            assertThat(cache.<byte[]>read("changed", remote -> remote.get("changed"))).isNull();
            assertThat(evict(cache, "changed")).isFalse();
            assertThat(cache.trouble()).isPresent();
            relay.restore();

            Await.until(LONG, "the cache is available", () -> {
                assertThat(cache.<byte[]>read("changed", remote -> remote.get("changed"))).isNull();
                return cache.<byte[]>read("other", remote -> remote.get("other")) != null;
            });
            assertThat(entries.get("changed")).isNull();
        }
    }

    @Test
    void tooManyEvictionsClearTheCache() {
        try (FailSafeCache cache = open()) {
            awaitUp(cache);
            relay.cut();
            IntStream.range(0, 20_000).forEach(key -> evict(cache, "key" + key));
            relay.restore();

            awaitUp(cache);

            assertThat(entries.asMap()).isEmpty();
        }
    }

    @Test
    void aProcessClearsTheCacheAfterALongOutage_forThoseThatHaveEnded() {
        try (FailSafeCache cache = open()) {
            awaitUp(cache);
            relay.cut();
            assertThat(cache.<byte[]>read("other", remote -> remote.get("other"))).isNull();
            clock.addAndGet(LONG.toNanos());
            relay.restore();

            awaitUp(cache);

            assertThat(entries.asMap()).isEmpty();
        }
    }

    @Test
    void aCacheThatStartsDuringAnOutageNotesItsEvictionsToo() {
        relay.cut();
        try (FailSafeCache cache = open()) {
            assertThat(evict(cache, "changed")).isFalse();
            relay.restore();

            awaitUp(cache);

            assertThat(entries.get("changed")).isNull();
        }
    }
}
