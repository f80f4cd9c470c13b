package io.leasehold.checks;

import static io.leasehold.checks.Version.CURRENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.checks.UpgradeLoad.Step;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.internal.client.cluster.ClusterClient;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.testkit.Await;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Upgrades three members of a release one at a time, while a client of that release and a current one keep writing.
// An interrupt does not end a read from a child process, so the timeout needs a thread of its own.
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class RollingUpgradeTest {
    @TempDir
    Path directory;

    @Test
    void nothingIsLostOrAppliedTwice() throws Exception {
        upgrade(Release.V0_5_0, Link.TCP, List.of(0, 1, 2));
    }

    @ParameterizedTest
    @EnumSource(from = "V0_3_0", to = "V0_4_0")
    @Tag("long")
    void nothingIsLostOrAppliedTwice_fromEarlierReleases(Release release) throws Exception {
        upgrade(release, Link.TCP, List.of(0, 1, 2));
    }

    @ParameterizedTest
    @EnumSource(from = "V0_3_0")
    @Tag("long")
    void nothingIsLostOrAppliedTwice_overSharedMemory_whenTheFounderComesLast(Release release) throws Exception {
        upgrade(release, Link.SHARED_MEMORY, List.of(2, 1, 0));
    }

    private void upgrade(Release release, Link link, List<Integer> order) throws Exception {
        try (TestCluster nodes = Version.startDurable(Collections.nCopies(3, Version.of(release)), directory);
                ReleasedClient released = ReleasedClient.of(release, UpgradeLoad.class, link, nodes.endpoints());
                UpgradeLoad current = new UpgradeLoad(link, nodes.endpoints());
                Leasehold neighbour = DurableClient.connect(Link.SHARED_MEMORY, nodes.endpoints())) {
            run(released, current, Step.LISTEN, Step.BEGIN, Step.ADVANCE);
            var probe = neighbour.map("probe", Codec.INT, Codec.INT).timeout(DurableData.TIMEOUT).replicas(3).partitions(1).open();
            if (release.isAtLeast(Release.V0_5_0)) {
                Await.until(DurableData.TIMEOUT, "the handle maps the released nodes", () -> probe.readPath().isMapped());
            } else {
                assertThat(probe.readPath().isMapped()).isFalse();
            }
            // A released member's vote does not count until it has the first entry of a new group.
            current.awaitCaughtUp();
            for (int node : order) {
                nodes.stop(node);
                // The other two need each other now, whatever their versions.
                run(released, current, Step.ADVANCE);
                nodes.node(node).release(CURRENT.classPath()).start();
                current.awaitCaughtUp();
                run(released, current, Step.ADVANCE);
                readOwnWrites(probe);
            }
            Await.until(DurableData.TIMEOUT, "the same handle maps the new nodes", () -> probe.readPath().isMapped());
            readOwnWrites(probe);
            Await.until(DurableData.TIMEOUT, "the cluster takes claims", () -> takesClaims(neighbour));
            run(released, current, Step.ADVANCE, Step.ADVANCE, Step.STOP, Step.CHECK);
        }
    }

    /// The watch lasts as long as a client remembers that its claim was declined.
    private static boolean takesClaims(Leasehold client) {
        ClusterClient raw = Replicas.raw(client.session());
        byte[] watch = new HoldRequest.Watch(new UUID(1, 2), 0, 1000).encode(new Encoder()).toBytes();
        return !raw.ask(0, new Request.OnLocks(new LockRequest.OnHolds(watch)), raw.begin("a watch")).response().isDeclined();
    }

    private static void readOwnWrites(RemoteHashMap<Integer, Integer> map) {
        RemoteHashMap.ReadPath _ = map.readPath();
        for (int value = 0; value < 3; value++) {
            map.set(0, value);
            assertThat(map.get(0)).isEqualTo(value);
        }
    }

    private static void run(ReleasedClient released, UpgradeLoad current, Step... steps) throws Exception {
        for (Step step : steps) {
            released.begin(step);
            current.run(step);
            released.await(step);
        }
    }
}
