package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.TestCluster;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Clients that name one node of a volatile cluster, beside those that list all.
@Timeout(120)
final class OneAddressTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(0);

    @BeforeEach
    void start() {
        cluster.start(0, 1, 2);
    }

    private static RemoteHashMap<Integer, String> map(Leasehold client, String name) {
        return client.map(name, Codec.INT, Codec.UTF_8).open();
    }

    @Test
    void eachAddressLeadsToTheClustersStructures_afterTheNodesOwn() {
        Leasehold early = cluster.client(1);
        map(early, "own").put(1, "of node 1");
        Leasehold listed = cluster.client(0, 1, 2);
        map(listed, "shared").put(1, "of the cluster");
        cluster.operator(0, 1, 2).rebalance();

        assertThat(map(early, "shared")).containsEntry(1, "of the cluster");
        assertThat(map(cluster.client(1), "own")).containsEntry(1, "of node 1");
        cluster.client(2).queue("queue", Codec.INT).open().add(7);
        assertThat(listed.queue("queue", Codec.INT).open().poll()).isEqualTo(7);
        assertThat(early.list()).map(StructureInfo::name).containsExactly("own", "queue", "shared");
        cluster.client(0).destroyMap("shared");
        assertThat(listed.describe("shared")).isEmpty();
    }

    @Test
    void aLockExcludesClientsOfAllAddresses_andThoseThatKnowOnlyTheNode() {
        cluster.operator(0, 1, 2).rebalance();
        RemoteLock lock = cluster.client(1).lock("l");
        RemoteLock ofList = cluster.client(0, 1, 2).lock("l");
        RemoteLock ofNode = RemoteLock.open(cluster.client(1).session(), "l");
        for (RemoteLock rival : new RemoteLock[] {ofList, ofNode, cluster.client(2).lock("l")}) {
            assertThat(lock.tryLock()).isTrue();
            long token = lock.token();
            assertThat(rival.tryLock()).isFalse();
            lock.unlock();
            assertThat(rival.tryLock()).isTrue();
            assertThat(rival.token()).isGreaterThan(token);
            assertThat(lock.tryLock()).isFalse();
            rival.unlock();
        }
    }

    @Test
    void aClientOutlivesItsNode_andTheLastNodeStillLeadsToTheCluster() {
        cluster.operator(0, 1, 2).rebalance();
        Leasehold client = cluster.client(0);
        map(client, "m").put(1, "kept");
        for (int node = 0; node < 2; node++) {
            cluster.operator(1, 2).drain(node, false);
            assertThat(map(client, "m")).containsEntry(1, "kept");
            cluster.stop(node);
        }
        assertThat(map(client, "m")).containsEntry(1, "kept");
        assertThat(client.lock("l").tryLock()).isTrue();
        assertThat(map(cluster.client(2), "m")).containsEntry(1, "kept");
    }
}
