package io.leasehold.rdma;

import static io.leasehold.rdma.RendezvousFixtures.EXPIRING;
import static io.leasehold.rdma.RendezvousFixtures.conf;
import static io.leasehold.rdma.RendezvousFixtures.publisherOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.internal.BarrierRecord;
import io.leasehold.testsupport.Memcached;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import net.spy.memcached.CASValue;
import net.spy.memcached.CachedData;
import net.spy.memcached.MemcachedClient;
import net.spy.memcached.transcoders.SerializingTranscoder;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("system")
class MemcachedRendezvousTest implements RendezvousContract {
    private static final Duration ENDLESS = Duration.ofDays(1);

    private static Memcached server;

    private final String test = UUID.randomUUID().toString();

    @BeforeAll
    static void startServer() throws IOException {
        server = Memcached.start();
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @Override
    public Rendezvous join(String cluster) {
        return Rendezvous.memcached(conf(server), test + cluster, Duration.ofSeconds(10));
    }

    @Test
    void aServerThatIsNotThereIsReported() throws IOException {
        // The socket holds the port and does not listen, so the kernel refuses connections to it.
        try (Socket held = new Socket()) {
            held.bind(new InetSocketAddress("127.0.0.1", 0));
            MemcachedConf conf = new MemcachedConf("127.0.0.1", held.getLocalPort());
            fails("connect", "127.0.0.1:" + conf.port(), () -> Rendezvous.memcached(conf, "c", ENDLESS));
        }
    }

    @Test
    void aHostThatHasNoAddressIsReported() {
        MemcachedConf conf = new MemcachedConf("registry", server.port());
        assertThatThrownBy(() -> MemcachedRendezvous.connect(conf, "c", ENDLESS, LONG, host -> {
            throw new UnknownHostException(host);
        })).isInstanceOf(RendezvousException.class).hasMessageContainingAll("connect", "registry:" + conf.port(), "no host of that name");
    }

    @Test
    void aServerThatNeverAnswersIsReported() throws IOException {
        // Connections are taken by the kernel and answered by nobody.
        try (ServerSocket mute = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            MemcachedConf conf = new MemcachedConf("127.0.0.1", mute.getLocalPort());
            fails("connect", conf.toString(), () -> connect(conf));
        }
    }

    @Test
    void aServerThatTakesNoConnectionIsReported() throws IOException {
        // With its queue of connections full the kernel drops the next one: what a black hole looks like.
        try (ServerSocket full = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket one = new Socket(full.getInetAddress(), full.getLocalPort());
                Socket two = new Socket(full.getInetAddress(), full.getLocalPort())) {
            assertThat(one.isConnected() && two.isConnected()).isTrue();
            MemcachedConf conf = new MemcachedConf("127.0.0.1", full.getLocalPort());
            fails("connect", conf.toString(), () -> connect(conf));
        }
    }

    @Test
    void aServerThatDiesHalfWayIsReportedByEveryCall() throws Exception {
        try (Memcached dying = Memcached.start();
                Rendezvous one = publisherOf("node/0", new byte[] {1}, timeout -> Rendezvous.memcached(conf(dying), "c", timeout));
                ExecutorService threads = Executors.newCachedThreadPool()) {
            Future<?> awaiting = threads.submit(() -> one.await("node/1", ENDLESS));
            Future<?> atBarrier = threads.submit(() -> one.barrier("start", 2, ENDLESS));
            dying.kill();
            String server = conf(dying).toString();
            fails("lookup node/0", server, () -> one.lookup("node/0"));
            fails("publish node/0", server, () -> one.publish("node/0", new byte[] {2}));
            fails("withdraw node/0", server, () -> one.withdraw("node/0"));
            fails("await node/1", server, () -> unwrapped(awaiting));
            fails("barrier start", server, () -> unwrapped(atBarrier));
        }
    }

    @Test
    void leavingADeadServerNeitherHangsNorFails() throws Exception {
        try (Memcached dying = Memcached.start()) {
            Rendezvous one = publisherOf("node/0", new byte[] {1}, timeout -> Rendezvous.memcached(conf(dying), "c", timeout));
            dying.kill();
            assertThat(CompletableFuture.runAsync(one::close)).succeedsWithin(LONG);
        }
    }

    @Test
    void aBarrierNamesTheCause_serverWithoutCas() throws IOException {
        try (Memcached withoutCas = Memcached.start("-C");
                Rendezvous one = Rendezvous.memcached(conf(withoutCas), "c", Duration.ofSeconds(10))) {
            assertThatThrownBy(() -> one.barrier("start", 2, LONG)).isInstanceOf(RendezvousException.class)
                    .hasMessageContainingAll("CAS is disabled", "-C");
            one.publish("v", new byte[] {1});
            assertThat(one.lookup("v")).containsExactly(1);
        }
    }

    @Test
    void extremeTimeoutsSaturate() {
        Duration forever = ChronoUnit.FOREVER.getDuration();
        try (Rendezvous one = Rendezvous.memcached(conf(server), test, forever)) {
            one.publish("v", new byte[] {1});
            assertThat(one.await("v", forever)).containsExactly(1);
            one.barrier("start", 1, forever);
            assertThatThrownBy(() -> one.await("absent", forever.negated())).isInstanceOf(RendezvousException.class);
        }
    }

    @Test
    void aServerThatComesBackIsFoundAgain() throws Exception {
        try (Memcached bouncing = Memcached.start();
                Rendezvous one = Rendezvous.memcached(conf(bouncing), "c", Duration.ofSeconds(10))) {
            one.publish("node/0", new byte[] {1});
            bouncing.restart();
            assertThat(one.lookup("node/0")).isNull();
            one.publish("node/0", new byte[] {2});
            assertThat(one.lookup("node/0")).containsExactly(2);
            one.barrier("start", 1, LONG);
        }
    }

    @Test
    void aPublisherKeepsItsValueAliveAndPutsItBackWhereTheServerLostIt() throws Exception {
        Duration lapse = Duration.ofSeconds(2);
        try (Memcached bouncing = Memcached.start();
                Rendezvous one = MemcachedRendezvous.connect(conf(bouncing), "c", Duration.ofSeconds(10), lapse);
                Rendezvous two = Rendezvous.memcached(conf(bouncing), "c", Duration.ofSeconds(10))) {
            one.publish("node/0", new byte[] {1});
            one.publish("node/1", new byte[] {1});
            two.publish("node/1", new byte[] {2});
            awaitUnbrokenLife(bouncing, new MemcachedKeys("c").key("value", "node/0"), lapse.multipliedBy(2));
            assertThat(two.await("node/0", LONG)).containsExactly(1);
            assertThat(two.lookup("node/1")).as("the successor's value").containsExactly(2);
            bouncing.restart();
            assertThat(two.await("node/0", LONG)).containsExactly(1);
        }
    }

    /// Waits until an item has lived for `life` without expiring. An item that expired during a pause of the publisher and was put back
    /// has a new CAS value, and its time starts again.
    private static void awaitUnbrokenLife(Memcached at, String key, Duration life) throws Exception {
        MemcachedClient client = new MemcachedClient(new InetSocketAddress(at.host(), at.port()));
        try {
            long cas = 0;
            Deadline end = Deadline.after(life);
            while (true) {
                boolean passed = end.passed();
                CASValue<Object> item = client.asyncGets(key).get(30, TimeUnit.SECONDS);
                if (item != null && item.getCas() != cas) {
                    cas = item.getCas();
                    end = Deadline.after(life);
                } else if (item != null && passed) {
                    return;
                }
                Deadline.after(LONG).pause(Duration.ofMillis(100));
            }
        } finally {
            client.shutdown();
        }
    }

    @Test
    void aHalfFullBarrierOfACrashedRunHoldsNobodyUpAndLetsNobodyThroughEarly() throws Exception {
        MemcachedKeys keys = new MemcachedKeys(test + "c");
        var client = new MemcachedClient(new InetSocketAddress("127.0.0.1", server.port()));
        try (Rendezvous one = join("c"); Rendezvous two = join("c"); ExecutorService threads = Executors.newCachedThreadPool()) {
            // Two of three parties came in the run that crashed; one of them had been there before.
            BarrierRecord left = BarrierRecord.EMPTY.joinedBy(1).joinedBy(2);
            store(client, keys.key("barrier", "3/start"), left.encode());
            Future<?> first = threads.submit(() -> one.barrier("start", 3, LONG));
            assertThatThrownBy(() -> first.get(MemcachedRendezvous.SILENCE.toMillis() / 2, TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class);
            Future<?> second = threads.submit(() -> two.barrier("start", 3, LONG));
            one.barrier("start", 3, LONG);
            first.get(30, TimeUnit.SECONDS);
            second.get(30, TimeUnit.SECONDS);
        } finally {
            client.shutdown();
        }
    }

    private static void store(MemcachedClient client, String key, byte[] value) throws Exception {
        var bytes = new SerializingTranscoder() {
            @Override
            public CachedData encode(Object o) {
                return new CachedData(0, (byte[]) o, 1 << 16);
            }
        };
        assertThat(client.set(key, 60, (Object) value, bytes).get(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void whatWasPublishedStaysWhenThePublisherLeaves() {
        join("c").close();
        Rendezvous one = join("c");
        one.publish("v", new byte[] {1});
        one.close();
        try (Rendezvous two = join("c")) {
            assertThat(two.lookup("v")).containsExactly(1);
        }
    }

    /// The threads of other tests' clients end some time after their shutdown, so only new threads count.
    @Test
    void noThreadOutlivesTheUser() throws InterruptedException {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        List<Thread> started;
        try (Rendezvous one = join("c")) {
            one.publish("v", new byte[] {1});
            started = Thread.getAllStackTraces().keySet().stream().filter(thread -> !before.contains(thread))
                    .filter(thread -> thread.getName().contains("emcached") || thread.getName().contains("rendezvous")).toList();
            assertThat(started).allMatch(Thread::isDaemon).anyMatch(thread -> thread.getName().contains("emcached"))
                    .anyMatch(thread -> thread.getName().equals("leasehold-rendezvous-refresh"));
        }
        for (Thread thread : started) {
            assertThat(thread.join(LONG)).as("the end of %s", thread).isTrue();
        }
    }

    private static Rendezvous connect(MemcachedConf conf) {
        return Rendezvous.memcached(conf, "c", EXPIRING);
    }

    private static void fails(String phase, String server, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(RendezvousException.class).hasMessageContaining(server).hasMessageContaining(phase);
    }

    private static void unwrapped(Future<?> future) throws Throwable {
        try {
            future.get(30, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw e.getCause();
        }
    }
}
