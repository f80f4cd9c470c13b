package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.NodeMain;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Memcached;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Programs with one address and with a list, on volatile nodes that no command has told of each other.
@Timeout(120)
@SuppressWarnings("LockNotBeforeTry") // Closing the client releases what a failed check leaves held.
@Tag("system")
final class OneNameTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(3);
    @AutoClose
    private final TestCluster other = TestCluster.inMemory(3);

    private static RemoteHashMap<Integer, String> map(Leasehold client, String name) {
        return client.map(name, Codec.INT, Codec.UTF_8).open();
    }

    private static void assertExclusion(Leasehold first, Leasehold second) {
        for (List<Leasehold> pair : List.of(List.of(first, second), List.of(second, first))) {
            RemoteLock held = pair.getFirst().lock("l");
            assertThat(held.tryLock()).isTrue();
            assertThat(pair.getLast().lock("l").tryLock()).as("a second holder").isFalse();
            held.unlock();
        }
    }

    @Test
    void eachAddressLeadsToWhatAListHasCreated() {
        Leasehold listed = cluster.startAll().client(2, 0, 1);
        map(listed, "m").put(1, "one");
        for (int node : cluster.all()) {
            Leasehold single = cluster.client(node);
            assertThat(map(single, "m")).containsEntry(1, "one");
            assertExclusion(listed, single);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void allFindTheMapAndTheHoldOfAProgramThatCameBeforeTheCluster(int node) {
        Leasehold early = cluster.startAll().client(node);
        Map<Integer, String> kept = map(early, "m");
        RemoteLock held = early.lock("l");
        held.lock();

        Leasehold listed = cluster.connect();
        for (Leasehold late : List.of(listed, cluster.client(1))) {
            assertThat(late.lock("l").tryLock()).as("a second holder").isFalse();
            late.map("m", Codec.INT, Codec.UTF_8).partitions(3).open().merge(1, "x", String::concat);
        }
        assertThat(kept).containsEntry(1, "xx");
        held.unlock();
        assertExclusion(early, listed);
        assertThat(listed.destroy("m")).isTrue();
        assertThat(early.describe("m")).isEmpty();
    }

    @Test
    void programsThatStartTogetherCreateOneCounter() {
        for (int round = 0; round < 4; round++) {
            try (TestCluster fresh = TestCluster.inMemory(2).startAll()) {
                List<CompletableFuture<Long>> counts = Stream.of(fresh.connect(), fresh.client(1)).map(client -> CompletableFuture
                        .supplyAsync(() -> client.counter("c").open().incrementAndGet(), Thread::startVirtualThread)).toList();
                assertThat(counts).map(CompletableFuture::join).containsExactlyInAnyOrder(1L, 2L);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartedNodeLeadsToItsClusterAtOnce_withNoClientAlive(boolean wasRebalanced) {
        try (Leasehold listed = cluster.startAll().connect()) {
            if (wasRebalanced) {
                Partitions.of(listed, _ -> { }).rebalance();
            }
            map(listed, "m").put(1, "one");
        }
        cluster.stop(1, 2);
        cluster.start(1, 2);
        Leasehold single = cluster.client(2);
        assertThat(single.list()).map(StructureInfo::name).containsExactly("m");
        assertExclusion(single, cluster.client(1));
    }

    @Test
    void aNodeThatStartsLateHearsTheListFromItsNeighbour() {
        cluster.start(0, 1);
        try (Leasehold listed = cluster.connect()) {
            assertThat(listed.describe("m")).isEmpty();
        }
        cluster.start(2);
        map(cluster.client(2), "m").put(1, "one");
        assertThat(cluster.client(2).session().hasPeers()).isTrue();
        assertThat(map(cluster.client(0), "m")).containsEntry(1, "one");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nodesLearnTheirClusterFromTheirConfiguration(boolean hasRegistry, @TempDir Path directory) throws IOException {
        try (Memcached registry = Memcached.start(); TestCluster pair = TestCluster.inMemory(2)) {
            Path conf = hasRegistry ? Files.writeString(directory.resolve("memcached.conf"), registry.host() + "\n" + registry.port())
                    : Files.write(directory.resolve("cluster.conf"), pair.addresses().stream().map(at -> at + " memory").toList());
            pair.inProcesses(_ -> Jvm.of(NodeMain.class).shortLived().arguments("--conf", conf.toString())).start(0);
            pair.start(1);
            map(pair.client(1), "m").put(1, "one");
            assertThat(map(pair.client(0), "m")).containsEntry(1, "one");
            assertExclusion(pair.client(0), pair.client(1));
        }
    }

    @Test
    void handlesThatRecreateANodesOwnStructuresMoveToTheCluster() {
        Leasehold early = cluster.startAll().client(1);
        Map<Integer, String> map = early.map("m", Codec.INT, Codec.UTF_8).recreateIfLost().open();
        RemoteQueue<Integer> queue = early.queue("q", Codec.INT).recreateIfLost().open();
        cluster.stop(1);
        cluster.start(1);
        early.session().whenEnded().join();
        Leasehold listed = cluster.connect();
        map(listed, "m").put(1, "one");
        listed.queue("q", Codec.INT).open().add(7);
        assertThat(map).containsEntry(1, "one");
        assertThat(queue.poll()).isEqualTo(7);
    }

    @Test
    void aPrincipalThatMayNotIntroduceNodesGetsOneLock_andNoSecondMap() {
        cluster.options(usual -> usual.withPolicy((_, target, _) -> !target.name().equals("leasehold/members"))).startAll();
        Leasehold single = cluster.client(1);
        Leasehold listed = cluster.connect();
        assertExclusion(listed, single);
        map(single, "early").put(1, "one");
        assertThat(map(listed, "early")).containsEntry(1, "one");
        map(listed, "m").put(1, "one");
        assertThatIllegalStateException().isThrownBy(() -> map(single, "m")).withMessageContaining("List all nodes");

        RemoteLock held = listed.lock("l");
        held.lock();
        cluster.stop(2);
        Await.until(TestCluster.LONG, "the hold is lost with that of node 2", () -> !held.isHeldByCurrentThread());
        RemoteLock later = cluster.connect().lockBuilder("other").timeout(Duration.ofMillis(300)).open();
        assertThatThrownBy(later::lock).isInstanceOf(NodeUnavailableException.class).hasMessageContaining("node 2");
    }

    @Test
    void aNameThatTwoNodesHaveIsRefused_andEachStaysReachable() {
        cluster.startAll();
        Stream.of(0, 1).forEach(node -> map(cluster.client(node), "m").put(1, "of " + node));
        Leasehold listed = cluster.connect();
        assertThatIllegalStateException().isThrownBy(() -> map(listed, "m")).withMessageContaining("[0, 1]");
        assertThat(map(cluster.client(0), "m")).containsEntry(1, "of 0");
        cluster.client(0).destroyMap("m");
        assertThat(map(listed, "m")).containsEntry(1, "of 1");
    }

    @Test
    void aWrongListCapturesNoNodeThatStandsAlone() {
        map(cluster.startAll().connect(), "m").put(1, "one");
        other.start(0);
        Leasehold alone = other.client(0);
        map(alone, "own").put(1, "kept");
        for (String rest : List.of(cluster.list(1, 2), cluster.list(), other.list(1))) {
            assertThat(cluster.client(other.list(0) + "," + rest).describe("own")).isEmpty();
        }
        assertThat(map(cluster.client(1), "m")).containsEntry(1, "one");
        cluster.stop(0);
        assertThat(cluster.client(other.list(0) + "," + cluster.list(1, 2)).describe("own")).isEmpty();
        assertThat(alone.session().hasPeers()).isFalse();
    }

    @Test
    void aMixedListFusesNoClusters_andAPartialOneSplitsNone() {
        for (TestCluster each : List.of(cluster, other)) {
            assertThat(each.startAll().client(0, 1).describe("m")).isEmpty();
            map(each.connect(), "m").put(1, each.list());
            assertThat(each.client(0, 1).describe("none")).isEmpty();
        }
        assertThat(cluster.client(cluster.list(0, 1) + "," + other.list(2)).describe("none")).isEmpty();
        for (TestCluster each : List.of(cluster, other)) {
            Stream.of(0, 2).forEach(node -> assertThat(map(each.client(node), "m").values()).containsExactly(each.list()));
        }
    }
}
