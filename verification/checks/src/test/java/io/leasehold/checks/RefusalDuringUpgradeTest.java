package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIndexOutOfBoundsException;

import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// The target of `drainTo` refuses an element at nodes of 0.5.0, which know nothing of giving it back.
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class RefusalDuringUpgradeTest {
    private static List<Integer> refuseTheSecond(RemoteQueue<Integer> queue) {
        queue.addAll(List.of(0, 1, 2, 3));
        Collection<Integer> picky = new TreeSet<>((one, other) -> Integer.compare(Objects.checkIndex(one, 1), other));
        assertThatIndexOutOfBoundsException().isThrownBy(() -> queue.drainTo(picky));
        assertThat(queue.size()).isEqualTo(3);
        List<Integer> rest = new ArrayList<>();
        queue.drainTo(rest);
        return rest;
    }

    private static String identityOf(TestNode node) {
        try {
            return Files.readString(node.directory().resolve("identity"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void noMemberGetsAnOperationThatItCannotApply(@TempDir Path directory) throws Exception {
        try (TestCluster nodes = Version.startDurable(Collections.nCopies(3, Version.of(Release.V0_5_0)), directory);
                Leasehold client = DurableClient.connect(Link.TCP, nodes.endpoints())) {
            try (var plain = client.queue("plain", Codec.INT).timeout(DurableData.TIMEOUT).open()) {
                assertThat(refuseTheSecond(plain)).containsExactly(1, 2, 3);
            }
            var queue = client.queue("replicated", Codec.INT).timeout(DurableData.TIMEOUT).replicas(3).open();
            for (int node = 0; node < 3; node++) {
                assertThat(refuseTheSecond(queue)).containsExactly(2, 3, 1);
                assertThat(identityOf(nodes.node(0))).startsWith("format=3");
                nodes.stop(node);
                nodes.node(node).release(Version.CURRENT.classPath()).start();
            }
            Await.until(DurableData.TIMEOUT, "the element to keep its place", () -> refuseTheSecond(queue).equals(List.of(1, 2, 3)));

            String earlier = Version.V0_5_0.classPath();
            client.members().add(3, nodes.reserve());
            Child joiner = nodes.logsIn(directory).node(3).release(earlier).launch();
            assertThat(joiner.process().waitFor()).isNotZero();
            assertThat(joiner.log()).contains("node 3 runs 0.5.0 or earlier");
            nodes.node(3).release(Version.CURRENT.classPath()).start();
            nodes.awaitFormed();

            Await.until(DurableData.TIMEOUT, "the directory has the new format", () -> identityOf(nodes.node(0)).startsWith("format=4"));
            nodes.stop(0);
            Child downgraded = nodes.node(0).release(earlier).launch();
            assertThat(downgraded.process().waitFor()).isNotZero();
            assertThat(downgraded.log()).contains("it has format 4");
        }
    }
}
