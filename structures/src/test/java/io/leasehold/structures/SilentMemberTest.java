package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Session;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A volatile node that does not respond stops locks and new names only if it may be acting alone.
@Timeout(120)
@SuppressWarnings("LockNotBeforeTry") // Closing the client releases what a failed check leaves held.
final class SilentMemberTest {
    private static final Duration SHORT = Duration.ofMillis(300);

    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(3);

    private static RemoteHashMap<Integer, String> map(Leasehold client, String name) {
        return client.map(name, Codec.INT, Codec.UTF_8).open();
    }

    private static void assertCannotTell(Leasehold client, String name) {
        assertThatThrownBy(client.lockBuilder(name).timeout(SHORT).open()::lock).isInstanceOf(NodeUnavailableException.class)
                .hasMessageContainingAll("node 2", "--members", "drain 2 --discard");
        assertThatThrownBy(client.map(name, Codec.INT, Codec.UTF_8).timeout(SHORT)::open).isInstanceOf(NodeUnavailableException.class)
                .hasMessageContainingAll("node 2", "--members", "drain 2 --discard");
    }

    @Test
    void aNodeThatWasNeverIntroducedStopsLocksAndNewNames_untilItResponds() throws IOException {
        Relay front = cluster.node(2).advertiseRelay();
        Leasehold early = cluster.startAll().client(cluster.node(2).directAddress());
        map(early, "stock").put(1, "one");
        early.lock("stock").lock();
        front.cut();
        assertCannotTell(cluster.connect(), "stock");
        // By now the others have a roster with that node.
        assertCannotTell(cluster.connect(), "stock");

        Leasehold listed = cluster.connect();
        front.restore();
        assertThat(map(listed, "stock")).containsEntry(1, "one");
        assertThat(listed.lock("stock").tryLock()).as("a second holder").isFalse();
    }

    @Test
    void aMemberWithAHolderAndANameOfItsOwnStopsLocksAndNewNames_alsoForALaterClient() throws IOException {
        Relay front = cluster.node(2).advertiseRelay();
        Leasehold early = cluster.startAll().client(cluster.node(2).directAddress());
        map(early, "stock").put(1, "one");
        early.lock("stock").lock();
        Leasehold listed = cluster.connect();
        assertThat(cluster.connect().counter("shared").open().get()).isZero();
        assertThat(listed.describe("shared")).isPresent();
        Session part = listed.session().on(2);
        front.cut();
        part.whenEnded().join();
        assertCannotTell(listed, "stock");
        assertCannotTell(cluster.connect(), "stock");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLoneHolderTakesTheClustersLock_forClientsThatPassItsNodeBy(boolean isListed) throws IOException {
        Relay front = cluster.node(2).advertiseRelay();
        RemoteLock lone = cluster.startAll().client(cluster.node(2).directAddress()).lock("stock");
        lone.lock();
        if (isListed) {
            cluster.operator(0, 1, 2).rebalance();
        } else {
            assertThat(cluster.connect().describe("none")).isEmpty();
        }
        Session atLockNode = cluster.client(0).session();
        Await.until(TestCluster.LONG, "the holder to take the cluster's lock",
                () -> atLockNode.names().stream().anyMatch(entry -> entry.name().startsWith("lock/stock@")));
        front.cut();

        RemoteLock rival = cluster.client(0, 1).lock("stock");
        assertThat(rival.tryLock()).as("a second holder").isFalse();
        assertThat(lone.isHeldByCurrentThread()).isTrue();
        lone.unlock();
        assertThat(rival.tryLock()).isTrue();
    }

    @Test
    void aLoneHolderGivesWay_ifItsNodeJoinsAClusterThatHasAHolder() {
        RemoteLock lone = cluster.startAll().client(2).lock("stock");
        lone.lock();
        RemoteLock ofCluster = cluster.client(0, 1).lock("stock");
        ofCluster.lock();

        assertThat(cluster.connect().describe("none")).isEmpty();

        assertThat(lone.whenLost()).succeedsWithin(TestCluster.LONG);
        assertThat(ofCluster.isHeldByCurrentThread()).isTrue();
    }

    @Test
    void aLoneHolderGivesWay_ifItCannotReachItsClustersLockNode() throws IOException {
        try (TestCluster four = TestCluster.inMemory(4)) {
            Relay front = four.node(0).advertiseRelay();
            four.startAll().operator(0, 1, 2).rebalance();
            RemoteLock lone = four.client(3).lockBuilder("stock").timeout(Duration.ofHours(1)).open();
            lone.lock();
            front.cut();

            assertThat(four.client(1, 2, 3).counter("shared").open().get()).isZero();

            assertThat(lone.whenLost()).succeedsWithin(TestCluster.LONG);
        }
    }

    @Test
    void aClearMemberMayBeDown() {
        Leasehold listed = cluster.startAll().connect();
        assertThat(listed.describe("none")).isEmpty();
        Session part = listed.session().on(2);
        cluster.stop(2);
        part.whenEnded().join();
        assertThat(listed.lock("a").tryLock()).isTrue();
        assertThat(listed.counter("a").open().incrementAndGet()).isOne();
        for (int node : new int[] {0, 1}) {
            Leasehold later = node == 0 ? cluster.connect() : cluster.client(node);
            assertThat(later.lock("l" + node).tryLock()).isTrue();
            assertThat(later.counter("c" + node).open().incrementAndGet()).isOne();
        }
    }

    @Test
    void aClearMemberMayBeDown_whateverItsNumber() {
        cluster.start(0, 1, 5);
        assertThat(cluster.client(0, 1, 5).describe("none")).isEmpty();
        cluster.stop(5);
        assertThat(cluster.client(0, 1, 5).lock("l").tryLock()).isTrue();
    }

    @Test
    void discardingTheSilentNodeLetsTheOthersGoOn() {
        cluster.start(0, 1);
        Leasehold listed = cluster.connect();
        assertCannotTell(listed, "stock");
        cluster.operator(0, 1, 2).drain(2, true);
        Leasehold later = cluster.connect();
        assertThat(later.lock("stock").tryLock()).isTrue();
        assertThat(map(later, "stock")).isEmpty();
    }
}
