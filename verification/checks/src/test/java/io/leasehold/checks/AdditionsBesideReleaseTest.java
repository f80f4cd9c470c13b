package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemotePriorityQueue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// Rate limiters, ranks and remaining lives meet members of 0.5.0, which know nothing of them.
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class AdditionsBesideReleaseTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private static void assertRefused(Runnable call) {
        assertThatThrownBy(call::run).isInstanceOf(UnsupportedOperationException.class).hasMessageContaining("0.6.0");
    }

    @Test
    void eachIsRefusedUntilTheLastMemberIsUpgraded(@TempDir Path directory) throws IOException {
        try (TestCluster nodes = Version.startDurable(List.of(Version.V0_5_0, Version.CURRENT), directory);
                Leasehold client = DurableClient.connect(Link.TCP, nodes.endpoints())) {
            assertThatIllegalArgumentException().isThrownBy(client.rateLimiter("logins", Codec.INT).rate(1, HOUR).replicas(2)::open)
                    .withMessageContaining("0.6.0");
            for (int node = 0; node < 2; node++) {
                RemotePriorityQueue<Integer> board = boardAt(client, node);
                RemoteHashMap<Integer, Integer> map = mapAt(client, node);
                board.addToPriority(1, -5);
                map.put(1, 1, HOUR);
                assertRefused(() -> board.set(2, 2));
                assertRefused(() -> map.replaceKeepingTimeToLive(1, 2));
            }
            assertRefused(() -> boardAt(client, 0).rank(1));
            assertRefused(() -> mapAt(client, 0).remainingTimeToLive(1));

            nodes.stop(0);
            nodes.node(0).release(Version.CURRENT.classPath()).start();
            nodes.awaitFormed();

            assertThat(boardAt(client, 0).set(2, 2)).isTrue();
            assertThat(boardAt(client, 0).rank(1)).hasValue(1);
            assertThat(mapAt(client, 0).replaceKeepingTimeToLive(1, 2)).isOne();
            assertThat(client.rateLimiter("logins", Codec.INT).rate(1, HOUR).replicas(2).open().tryAcquire(1)).isTrue();
        }
    }

    private static RemotePriorityQueue<Integer> boardAt(Leasehold client, int node) {
        return client.priorityQueue("board " + node, Codec.INT).timeout(DurableData.TIMEOUT).replicasOn(node).open();
    }

    private static RemoteHashMap<Integer, Integer> mapAt(Leasehold client, int node) {
        return client.map("map " + node, Codec.INT, Codec.INT).timeout(DurableData.TIMEOUT).replicasOn(node).open();
    }

    @Test
    void aVolatileNodeNeverTakesAKeptLifeForAnExpiredOne() throws IOException {
        try (TestCluster nodes = Version.start(List.of(Version.V0_5_0));
                Leasehold client = Leasehold.connect(nodes.addresses().getFirst().toString())) {
            RemoteHashMap<Integer, Integer> map = client.map("map", Codec.INT, Codec.INT).open();
            map.put(1, 1, HOUR);

            assertRefused(() -> map.replaceKeepingTimeToLive(1, 2));
            assertRefused(() -> map.remainingTimeToLive(1));

            assertThat(map.get(1)).isOne();
        }
    }
}
