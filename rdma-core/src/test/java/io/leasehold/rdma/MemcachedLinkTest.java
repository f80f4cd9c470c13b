package io.leasehold.rdma;

import static io.leasehold.rdma.RendezvousFixtures.conf;
import static io.leasehold.rdma.RendezvousFixtures.publisherOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.testsupport.Memcached;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import net.spy.memcached.MemcachedClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Real servers on two loopback addresses, behind a name that the test resolves.
@Timeout(60)
@Tag("system")
final class MemcachedLinkTest {
    private static final InetAddress FIRST = InetAddress.ofLiteral("127.0.0.1");
    private static final InetAddress SECOND = InetAddress.ofLiteral("127.0.0.2");
    private static final Duration LONG = Duration.ofSeconds(20);

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "only there is 127.0.0.2 a loopback address")
    void publishedValuesFollowTheServerToANewAddress() throws IOException {
        AtomicReference<InetAddress> current = new AtomicReference<>(FIRST);
        try (Memcached old = Memcached.start();
                Memcached moved = old.startTwinAt(SECOND.getHostAddress());
                Rendezvous reader = Rendezvous.memcached(conf(moved), "c", LONG);
                Rendezvous publisher = publisherOf("node/0", new byte[] {1},
                        timeout -> MemcachedRendezvous.connect(new MemcachedConf("registry", old.port()), "c", timeout,
                                Duration.ofSeconds(3), _ -> new InetAddress[] {current.get()}))) {
            old.kill();
            assertThatThrownBy(() -> publisher.lookup("node/0")).isInstanceOf(RendezvousException.class);
            current.set(SECOND);
            assertThat(reader.await("node/0", LONG)).containsExactly(1);
        }
    }

    @Test
    void keepsItsClient_recordsRotate() throws Exception {
        assertKeepsItsClient(LONG, _ -> new InetAddress[] {SECOND, FIRST});
    }

    @Test
    void keepsItsClient_nameIsUnknown() throws Exception {
        assertKeepsItsClient(LONG, host -> {
            throw new UnknownHostException(host);
        });
    }

    @Test
    void keepsItsClient_resolverHangs() throws Exception {
        CompletableFuture<InetAddress[]> response = new CompletableFuture<>();
        try {
            assertKeepsItsClient(Duration.ofMillis(100), _ -> response.join());
        } finally {
            response.complete(new InetAddress[] {FIRST});
        }
    }

    private static void assertKeepsItsClient(Duration timeout, MemcachedLink.Resolver resolver) throws Exception {
        try (Memcached server = Memcached.start();
                MemcachedLink link = new MemcachedLink(conf(server), FIRST, LONG, resolver)) {
            MemcachedClient before = link.client(Deadline.after(timeout));
            link.markSuspect();
            assertThat(link.client(Deadline.after(timeout))).isSameAs(before);
            assertThat(before.set("k", 0, "v").get()).isTrue();
        }
    }
}
