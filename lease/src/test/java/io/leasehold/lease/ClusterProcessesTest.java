package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.RendezvousException;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Memcached;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three memory nodes, each a process, that find each other at a real memcached; and what becomes of the rest when one of all
/// these is killed.
@Timeout(180)
@Tag("system")
final class ClusterProcessesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration TERM = Duration.ofSeconds(5);
    /// Longer than the test may take, so an operation on a dead node has to fail without waiting for it.
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(30);
    private static final int NODES = 3;

    @TempDir
    private Path folder;
    private final String id = "test " + UUID.randomUUID();
    private final Process[] nodes = new Process[NODES];
    private final List<Process> clients = new ArrayList<>();
    private Memcached memcached;
    private Path conf;
    private Cluster cluster;
    private Session session;

    @BeforeEach
    void start() throws IOException {
        memcached = Memcached.start();
        conf = Files.writeString(folder.resolve("memcached.conf"), "127.0.0.1\n" + memcached.port() + "\n");
        for (int i = 0; i < NODES; i++) {
            nodes[i] = startNode(i);
        }
        cluster = Cluster.watch(MemcachedConf.read(conf), id, Duration.ofSeconds(10));
        cluster.await(NODES, PATIENCE);
        session = Session.connect(cluster, SessionOptions.defaults().withTimeouts(PATIENCE, REQUEST_TIMEOUT));
    }

    private Process startNode(int number) throws IOException {
        return java(NodeMain.class, "--memory", "16m", "--conf", conf.toString(), "--cluster", id, "--node",
                Integer.toString(number), "--until-stdin-closes");
    }

    private static Process java(Class<?> main, String... arguments) throws IOException {
        return Jvm.of(main).shortLived().options("-Xmx128m").arguments(arguments).start();
    }

    @AfterEach
    void stop() {
        if (session != null) {
            session.close();
        }
        if (cluster != null) {
            cluster.close();
        }
        clients.forEach(Process::destroyForcibly);
        for (Process node : nodes) {
            if (node != null) {
                node.destroyForcibly();
            }
        }
        memcached.close();
    }

    private static void put(Session session, RemoteAddress address, long value) {
        try (Lease lease = session.acquireWrite(address, Long.BYTES, TERM); Arena arena = Arena.ofConfined()) {
            lease.write(0, arena.allocateFrom(ValueLayout.JAVA_LONG, value));
        }
    }

    private static long get(Session session, RemoteAddress address) {
        try (Lease lease = session.acquireRead(address, Long.BYTES, TERM)) {
            return read(lease);
        }
    }

    private static long read(Lease lease) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment word = arena.allocate(ValueLayout.JAVA_LONG);
            lease.read(0, word);
            return word.get(ValueLayout.JAVA_LONG, 0);
        }
    }

    @Test
    @Tag("long")
    void aNodeThatIsKilledCostsItsOperationsATypedErrorInTime_andTheOthersNothing() throws Exception {
        List<RemoteAddress> places = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            places.add(session.openOrCreate("n" + i, 64, Placement.on(i)).address());
            put(session, places.get(i), i);
        }
        Lease held = session.acquireRead(places.get(1), Long.BYTES, Duration.ofSeconds(30));
        assertThat(read(held)).isEqualTo(1);
        long epoch = cluster.member(1).epoch();
        nodes[1].destroyForcibly().waitFor();
        LeaseException ofRead = catchThrowableOfType(LeaseException.class, () -> read(held));
        assertThat(ofRead).isNotNull();
        NodeUnavailableException ofLease = catchThrowableOfType(NodeUnavailableException.class, () -> get(session, places.get(1)));
        assertThat(ofLease).isNotNull();
        assertThat(get(session, places.get(0))).isZero();
        assertThat(get(session, places.get(2))).isEqualTo(2);
        Await.until(PATIENCE, "node 1 is suspect", () -> cluster.member(1).isSuspect());

        nodes[1] = startNode(1);
        Await.until(PATIENCE, "node 1 is back", () -> cluster.member(1).epoch() != epoch && !cluster.member(1).isSuspect());
        assertThatThrownBy(() -> get(session, places.get(1))).isInstanceOf(NodeUnavailableException.class);
        try (Session later = Session.connect(cluster, SessionOptions.defaults())) {
            assertThatThrownBy(() -> later.open("n1")).isInstanceOf(NoSuchNameException.class);
            assertThat(get(later, later.open("n2").address())).isEqualTo(2);
            put(later, later.openOrCreate("n1", 64, Placement.on(1)).address(), 11);
        }
    }

    @Test
    void memcachedThatIsKilledIsMissedByNobodyButNewcomers() throws Exception {
        RemoteAddress[] places = new RemoteAddress[NODES];
        for (int i = 0; i < NODES; i++) {
            places[i] = session.allocate(64, Placement.on(i));
        }
        memcached.kill();
        long killed = System.nanoTime();
        assertThatThrownBy(() -> Cluster.watch(MemcachedConf.read(conf), id, Duration.ofSeconds(1)))
                .isInstanceOf(RendezvousException.class).hasMessageContaining("memcached").hasMessageContaining("connect");
        Duration absence = Membership.PERIOD.multipliedBy(4);
        for (long i = 0; System.nanoTime() - killed < absence.toNanos(); i++) {
            int node = (int) (i % NODES);
            put(session, places[node], i);
            assertThat(get(session, places[node])).isEqualTo(i);
        }
        assertThat(cluster.members()).hasSize(NODES).noneMatch(ClusterMember::isSuspect);
        try (Session another = Session.connect(cluster, SessionOptions.defaults())) {
            assertThat(another.openOrCreate("while it is away", 64).created()).as("by a client that knows the nodes").isTrue();
        }
        put(session, places[0], -17);
        memcached.restart();
        try (Cluster newcomer = Cluster.watch(MemcachedConf.read(conf), id, Duration.ofSeconds(10))) {
            newcomer.await(NODES, PATIENCE);
            try (Session late = Session.connect(newcomer, SessionOptions.defaults())) {
                assertThat(late.open("while it is away").created()).isFalse();
            }
        }
        assertThat(get(session, places[0])).isEqualTo(-17);
    }

    @Test
    void aClientThatIsKilledLeavesWhatHasAName() throws Exception {
        Process client = java(ClusterClient.class, conf.toString(), id, Integer.toString(NODES));
        clients.add(client);
        try (BufferedReader output = client.inputReader()) {
            assertThat(output.readLine()).isEqualTo("ready");
        }
        assertThat(session.usage()).hasSize(NODES)
                .allSatisfy(usage -> assertThat(usage.sessionBytes()).isEqualTo(ClusterClient.SESSION_BYTES));
        client.destroyForcibly().waitFor();
        Await.until(PATIENCE, "its session's memory is back on all nodes",
                () -> session.usage().stream().allMatch(usage -> usage.sessionBytes() == 0));
        for (int i = 0; i < NODES; i++) {
            NamedMemory left = session.open(ClusterClient.NAME + i);
            assertThat(left.address().node()).isEqualTo(i);
            assertThat(get(session, left.address())).isEqualTo(ClusterClient.VALUE + i);
        }
    }
}
