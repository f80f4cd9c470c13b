package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeMain;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Volatile nodes in processes, whose membership is stated or remembered.
@Timeout(180)
@Tag("system")
@SuppressWarnings("LockNotBeforeTry") // Closing the client releases what a failed check leaves held.
final class RememberedClusterTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(3);
    @TempDir
    Path directory;

    private void runWith(String... arguments) {
        cluster.inProcesses(_ -> Jvm.of(NodeMain.class).shortLived().arguments(List.of("--state-dir", directory)).arguments(arguments));
    }

    private static RemoteHashMap<Integer, String> map(Leasehold client) {
        return client.map("m", Codec.INT, Codec.UTF_8).open();
    }

    private static void assertOneMapAndOneLock(Leasehold first, Leasehold second) {
        map(first).put(1, "one");
        assertThat(map(second)).containsEntry(1, "one");
        first.lock("l").lock();
        assertThat(second.lock("l").tryLock()).as("a second holder").isFalse();
    }

    @Test
    void statedMembersAreOneCluster_andOneMayBeDownFromTheStart() {
        runWith("--members", cluster.list());
        cluster.start(0, 1);
        assertOneMapAndOneLock(cluster.client(1), cluster.client(0));
        assertThat(cluster.connect().lock("other").tryLock()).isTrue();
    }

    @Test
    void nodesThatAllRestartAreStillOneCluster() {
        runWith();
        cluster.start(0, 1);
        Leasehold listed = cluster.client(0, 1);
        assertThat(listed.describe("m")).isEmpty();
        cluster.kill(0, 1);
        cluster.start(0, 1);
        assertOneMapAndOneLock(cluster.client(1), cluster.client(0, 1));
    }

    @Test
    void aNodeThatRestartsOutOfReachDoesNotActAlone_andTheErrorNamesItsFile() {
        runWith();
        try (Leasehold listed = cluster.startAll().connect()) {
            assertThat(listed.describe("m")).isEmpty();
        }
        cluster.kill(0, 1, 2);
        cluster.start(2);
        Leasehold single = cluster.client(2);
        Duration timeout = Duration.ofMillis(300);
        String file = "node-*-" + cluster.node(2).port();
        assertThatThrownBy(single.lockBuilder("l").timeout(timeout).open()::lock).isInstanceOf(NodeUnavailableException.class)
                .hasMessageContaining(file);
        assertThatThrownBy(single.map("m", Codec.INT, Codec.UTF_8).timeout(timeout)::open).isInstanceOf(NodeUnavailableException.class)
                .hasMessageContaining(file);
    }

    @Test
    void aRestartedNodeGrantsNoLockWhileAHolderOfItsLastRunCountsOnIt() throws IOException {
        runWith();
        cluster.start(0);
        SessionOptions tcp = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP));
        try (Relay relay = new Relay(cluster.node(0).port());
                Leasehold cutOff = Leasehold.builder().nodes(relay.address()).options(tcp).connect()) {
            RemoteLock held = cutOff.lock("l");
            assertThat(held.tryLock()).isTrue();
            relay.hold();
            cluster.kill(0);
            cluster.start(0);

            RemoteLock next = cluster.client(0).lock("l");
            next.lock();
            try {
                assertThat(held.isHeldByCurrentThread()).isFalse();
                assertThat(next.token()).isGreaterThan(held.token());
            } finally {
                next.unlock();
                relay.restore();
            }
        }
    }

    @Test
    void aRestartedNodeDoesNotHandItsLocksOnWhileAHolderOfItsLastRunCountsOnOne() throws IOException {
        runWith();
        cluster.start(0, 1);
        SessionOptions tcp = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP));
        try (Relay first = new Relay(cluster.node(0).port());
                Relay second = new Relay(cluster.node(1).port());
                Leasehold cutOff = Leasehold.builder().nodes(first.address() + "," + second.address()).options(tcp).connect()) {
            RemoteLock held = cutOff.lock("l");
            assertThat(held.tryLock()).isTrue();
            first.hold();
            second.hold();
            try {
                cluster.kill(0);
                cluster.start(0);
                cluster.operator(0, 1).drain(0, false);
                cluster.client(1).lock("l").lock();
                assertThat(held.isHeldByCurrentThread()).as("a second holder").isFalse();
            } finally {
                first.restore();
                second.restore();
            }
        }
    }

    @Test
    void clientsOfTheClusterWaitForALoneHolderWhoseNodeHasRestarted() throws IOException {
        runWith();
        cluster.start(0, 1);
        SessionOptions tcp = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP));
        try (Relay relay = new Relay(cluster.node(1).port());
                Leasehold cutOff = Leasehold.builder().nodes(relay.address()).options(tcp).holdTerm(Duration.ofSeconds(15)).connect()) {
            RemoteLock held = cutOff.lock("l");
            held.lock();
            try (Leasehold before = Leasehold.builder().nodes(cluster.list(0, 1)).connect()) {
                assertThat(before.lock("l").tryLock()).isFalse();
            }
            relay.hold();
            try {
                cluster.kill(1);
                cluster.start(1);
                RemoteLock next = cluster.client(0, 1).lockBuilder("l").timeout(Duration.ofSeconds(2)).open();
                assertThatThrownBy(next::tryLock).isInstanceOf(NodeUnavailableException.class).hasStackTraceContaining("before a restart");
            } finally {
                relay.restore();
            }
        }
    }

    private static void assertWaitsForEarlierHolders(Leasehold client) {
        assertThatThrownBy(client.lockBuilder("l").timeout(Duration.ofSeconds(1)).open()::tryLock)
                .isInstanceOf(NodeUnavailableException.class).hasStackTraceContaining("waits for holders");
    }

    @Test
    void aSuccessorThatRestartsGoesOnWaiting() {
        runWith();
        cluster.start(0, 1);
        cluster.operator(0, 1).rebalance();
        cluster.kill(0);
        cluster.operator(1).drain(0, true);
        cluster.kill(1);
        cluster.start(1);
        assertWaitsForEarlierHolders(cluster.client(1));
    }

    @Test
    void aLockNodeThatHasLostItsFileHearsOfItsLastRunFromItsNeighbour() throws IOException {
        runWith();
        cluster.start(0, 1);
        assertThat(cluster.client(0, 1).lockBuilder("l").timeout(Duration.ofSeconds(3)).open().tryLock()).isTrue();
        cluster.kill(0);
        Path file = directory.resolve("node-0-127.0.0.1-" + cluster.node(0).port());
        Files.delete(file);
        cluster.start(0);
        Await.until(TestCluster.LONG, "the node to hear of its cluster", () -> Files.exists(file));
        assertWaitsForEarlierHolders(cluster.client(0, 1));
    }

    @Test
    void anEmbeddedNodeAtAFixedPortWaitsForEarlierHolders() {
        try (MemoryNode _ = MemoryNode.start(cluster.node(0).options()); Leasehold client = Leasehold.connect(cluster.list(0))) {
            assertWaitsForEarlierHolders(client);
        }
    }

    @Test
    void statedMembersWinOverTheFile_andADrainedNodeForgets() throws IOException {
        runWith();
        cluster.start(0, 1);
        cluster.operator(0, 1).rebalance();
        Path ofSecond = directory.resolve("node-1-127.0.0.1-" + cluster.node(1).port());
        assertThat(Files.readString(ofSecond)).contains(cluster.list(0));
        Path ofFirst = directory.resolve("node-0-127.0.0.1-" + cluster.node(0).port());
        String stale = Files.readString(ofFirst);
        cluster.operator(0, 1).drain(1, false);
        assertThat(Files.readString(ofSecond)).doesNotContain("peer");

        cluster.kill(0, 1);
        Files.writeString(ofFirst, stale);
        runWith("--members", cluster.list(0));
        cluster.start(0);
        assertThat(cluster.client(0).session().hasPeers()).isFalse();
    }
}
