package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The vote of a member that has no entry of its group.
@Timeout(180)
@Tag("system")
final class NewGroupElectionTest {
    private static final int GROUP = 1;

    @TempDir
    private Path root;

    private static RemoteHashMap<Integer, Integer> map(Leasehold client, int replicas) {
        return client.map("m", Codec.INT, Codec.INT).replicas(replicas).partitions(1).timeout(LONG).open();
    }

    @Test
    void aMemberThatHasMissedAllEntriesStillMakesAMajority() {
        try (TestCluster cluster = TestCluster.durable(root, 3).startAll()) {
            cluster.awaitFormed();
            Leasehold client = cluster.connect();
            Replicas.awaitInSync(client, 0, 0, 1, 2);
            cluster.stop(2);
            RemoteHashMap<Integer, Integer> map = map(client, 3);
            map.set(0, 1);

            // A clean stop would hand the group over.
            cluster.kill(Replicas.leader(client, GROUP));
            cluster.node(2).start();

            assertThat(map.put(0, 2)).isEqualTo(1);
        }
    }

    @Test
    void aMemberThatHasLostAllEntriesDoesNotStart() throws IOException {
        try (TestCluster cluster = TestCluster.durable(root, 1).startAll()) {
            map(cluster.connect(), 1).set(0, 1);
            cluster.stop(0);

            MoreFiles.deleteRecursively(GroupFiles.of(cluster.node(0).directory(), GROUP), RecursiveDeleteOption.ALLOW_INSECURE);

            assertThatThrownBy(cluster.node(0)::start).isInstanceOf(UncheckedIOException.class).hasMessageContaining("are missing");
        }
    }
}
