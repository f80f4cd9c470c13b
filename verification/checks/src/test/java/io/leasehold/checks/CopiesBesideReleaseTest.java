package io.leasehold.checks;

import static io.leasehold.checks.Version.CURRENT;
import static io.leasehold.checks.Version.V0_4_0;
import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.Directories;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// Directories are copied while members of 0.4.0 run.
@Timeout(600)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class CopiesBesideReleaseTest {
    @TempDir
    Path root;

    private static RemoteAtomicLong orders(Leasehold client) {
        return client.counter("orders").timeout(LONG).replicas(3).open();
    }

    @Test
    void anUpgradeIsTriedOnACloneWithoutHarm() throws IOException {
        try (TestCluster live = Version.startDurable(List.of(V0_4_0, V0_4_0, V0_4_0), root.resolve("live"));
                TestCluster copy = TestCluster.durable(root.resolve("copy"), 3)) {
            orders(live.connect()).set(1);
            Replicas.awaitInSync(live.connect(), 1, 0, 1, 2);
            live.backUp();
            copy.nodes().forEach(node -> Directories.copy(live.backup(node.number()), node.directory()));

            copy.start(1, 2);

            assertThat(orders(copy.connect()).addAndGet(10)).isEqualTo(11);
            assertThat(orders(live.connect()).incrementAndGet()).isEqualTo(2);
            assertThat(live.members().list()).map(Members.Member::address).isEqualTo(live.addresses());
        }
    }

    @Test
    @Tag("long")
    void anUpgradedMemberRecoversFromARewind_andItsUpgradeCanBeUndone() throws IOException {
        try (TestCluster cluster = Version.startDurable(List.of(V0_4_0, V0_4_0, CURRENT), root)) {
            Leasehold client = cluster.connect();
            RemoteAtomicLong orders = orders(client);
            Replicas.awaitInSync(client, 1, 0, 1, 2);
            cluster.stop(2);
            Directories.copy(cluster.node(2).directory(), cluster.backup(2));
            cluster.start(2);
            orders.set(1);
            Replicas.awaitInSync(client, 1, 0, 1, 2);
            cluster.stop(2);
            Directories.copy(cluster.backup(2), cluster.node(2).directory());

            cluster.start(2);

            Replicas.awaitInSync(client, 1, 0, 1, 2);
            Await.until(LONG, "node 2 is well", () -> client.members().health(2).filter(said -> said.troubles().isEmpty()).isPresent());
            cluster.stop(0, 2);
            cluster.node(2).release(V0_4_0.classPath()).start();
            assertThat(orders.incrementAndGet()).isEqualTo(2);
        }
    }
}
