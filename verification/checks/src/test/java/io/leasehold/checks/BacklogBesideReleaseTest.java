package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.GroupMoves;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.ReplicatedObject;
import io.leasehold.testkit.Await;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// A member of 0.5.0 meets a snapshot that holds the backlog of an object.
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class BacklogBesideReleaseTest {
    private static final int GROUP = 1;
    /// The snapshot of a journal fails from 64 KiB on.
    private static final List<String> LINES = List.of("first", "x".repeat(70_000), "last");

    private static ReplicatedObject<String, List<String>> journal(Leasehold client, Duration timeout) {
        return client.object("journal", new Journal()).timeout(timeout).open();
    }

    private static RemoteHashMap<Integer, byte[]> filler(Leasehold client) {
        return client.map("filler", Codec.INT, Codec.BYTES).timeout(DurableData.TIMEOUT).open();
    }

    private static void create(Leasehold client, int... nodes) {
        client.map("filler", Codec.INT, Codec.BYTES).timeout(DurableData.TIMEOUT).replicasOn(nodes).open().set(1, new byte[] {1});
        client.object("journal", new Journal()).timeout(DurableData.TIMEOUT).replicasOn(nodes).open().apply(LINES.getFirst());
    }

    private static boolean hasSnapshot(TestCluster nodes, int node) {
        File[] files = nodes.node(node).directory().resolve("groups/" + new UUID(1, GROUP) + "/sm").toFile().listFiles();
        return files != null && files.length >= 2;
    }

    private static void outgrowLog(TestCluster nodes, Leasehold client, int... running) {
        LINES.stream().skip(1).forEach(journal(client, DurableData.TIMEOUT)::apply);
        RemoteHashMap<Integer, byte[]> filler = filler(client);
        IntStream.range(0, 64).forEach(_ -> filler.set(0, new byte[512 << 10]));
        Await.until(DurableData.TIMEOUT, "snapshots", () -> IntStream.of(running).allMatch(node -> hasSnapshot(nodes, node)));
    }

    private static void restart(TestCluster nodes, int node, Version version) throws IOException {
        nodes.stop(node);
        nodes.node(node).release(version.classPath()).start();
    }

    @Test
    void aNodeThatStartsOnItServesTheRest_andKeepsTheObjectUntilItIsUpgraded(@TempDir Path directory) throws IOException {
        try (TestCluster nodes = Version.startDurable(List.of(Version.CURRENT), directory);
                Leasehold client = DurableClient.connect(Link.TCP, nodes.endpoints())) {
            create(client, 0);
            outgrowLog(nodes, client, 0);

            restart(nodes, 0, Version.V0_5_0);

            RemoteHashMap<Integer, byte[]> filler = filler(client);
            assertThat(filler.get(1)).containsExactly(1);
            // It must not replace the snapshot that it cannot read.
            IntStream.range(0, 32).forEach(_ -> filler.set(0, new byte[512 << 10]));
            filler.set(1, new byte[] {2});
            assertThatThrownBy(() -> journal(client, Duration.ofSeconds(2)).apply("")).isInstanceOf(LeaseException.class);

            restart(nodes, 0, Version.CURRENT);

            assertThat(journal(client, DurableData.TIMEOUT).apply("")).isEqualTo(LINES);
            assertThat(filler.get(1)).containsExactly(2);
        }
    }

    @Test
    void aFollowerThatReceivesItSuspendsTheObject_andHasAllOfItOnceItIsUpgraded(@TempDir Path directory) throws IOException {
        try (TestCluster nodes = Version.startDurable(List.of(Version.CURRENT, Version.CURRENT, Version.V0_5_0), directory);
                Leasehold client = DurableClient.connect(Link.TCP, nodes.endpoints())) {
            create(client, 0, 1, 2);
            nodes.stop(2);
            outgrowLog(nodes, client, 0, 1);

            nodes.start(2);

            nodes.awaitMembers("the member of 0.5.0 suspends the object",
                    members -> Stream.ofNullable(Replicas.of(members, GROUP).get(2)).anyMatch(Members.Replica::hasSuspendedObject));
            List<String> all = journal(client, DurableData.TIMEOUT).apply("later");
            assertThat(all).startsWith(LINES.toArray(String[]::new)).hasSize(LINES.size() + 1);
            Replicas.awaitInSync(client, GROUP, 0, 1, 2);

            restart(nodes, 2, Version.CURRENT);
            Replicas.awaitInSync(client, GROUP, 0, 1, 2);
            GroupMoves.of(client, DurableData.TIMEOUT, _ -> { }).move(GROUP, List.of(2, 0, 1));
            nodes.awaitMembers("the upgraded member leads", members -> Replicas.leader(members, GROUP) == 2);
            assertThat(journal(client, DurableData.TIMEOUT).apply("")).isEqualTo(all);
            assertThat(filler(client).get(1)).containsExactly(1);
        }
    }
}
