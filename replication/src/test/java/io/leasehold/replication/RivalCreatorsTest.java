package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testsupport.Tier;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Two clients create one name at once, with replicas and without.
@Timeout(180)
@Tag("system")
final class RivalCreatorsTest {
    private static Optional<RemoteHashMap<Integer, String>> tryReplicated(Leasehold client, String name, int replicas) {
        try {
            return Optional.of(client.map(name, Codec.INT, Codec.UTF_8).replicas(replicas).open());
        } catch (IllegalArgumentException e) {
            assertThat(e).hasMessageContaining("exists without replicas");
            return Optional.empty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void bothGetOneMap_orTheReplicatedOneIsRefused(int size, @TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, size).startAll()) {
            cluster.awaitFormed();
            Leasehold careful = cluster.connect();
            Leasehold plain = cluster.connect();
            for (int round = 0; round < Tier.of(40, 400); round++) {
                String name = "m" + round;
                CompletableFuture<Optional<RemoteHashMap<Integer, String>>> rival =
                        CompletableFuture.supplyAsync(() -> tryReplicated(careful, name, size), Thread::startVirtualThread);
                try (RemoteHashMap<Integer, String> map = plain.map(name, Codec.INT, Codec.UTF_8).open()) {
                    map.put(1, "one");
                    rival.join().ifPresent(other -> {
                        assertThat(other.get(1)).as("the entry in the rival's %s", name).isEqualTo("one");
                        other.close();
                    });
                }
                plain.destroyMap(name);
            }
        }
    }
}
