package io.leasehold.replication.full;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.CapacityException;
import io.leasehold.rig.Child;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A member has less room than the data of its group needs.
@Timeout(240)
@Tag("system")
final class SmallMemberTest {
    private static final List<byte[]> JOBS = Collections.nCopies(25, new byte[20_000]);
    private static final byte[] PAGE = new byte[200_000];

    @TempDir
    Path root;

    @Test
    void itNamesTheHeapThatItNeeds_insteadOfRunningOutOfIt() throws InterruptedException {
        try (TestCluster cluster = TestCluster.durable(root, 1).memory(160 << 20).logsIn(root).startAll()) {
            try (Leasehold client = cluster.connect()) {
                var jobs = client.workQueue("jobs", Codec.BYTES).replicas(1).timeout(TestCluster.LONG).open();
                IntStream.range(0, 140).forEach(_ -> jobs.addAll(JOBS));
            }
            cluster.stop(0);

            Child small = cluster.inProcesses("-Xmx64m", "-XX:+ExitOnOutOfMemoryError").node(0).launch();
            assertThat(small.process().waitFor()).as(small::log).isOne();
            assertThat(small.log()).containsPattern("do not fit into a Java heap .* -Xmx2\\d\\dm");
        }
    }

    /// A member that stops empties its replicas while it still responds. These store more than its Java heap could take.
    @Test
    void itStillLimitsItsGroupAfterAnOrderlyStop_andReturns() {
        try (TestCluster cluster = TestCluster.durable(root, 3).memory(160 << 20).inProcesses("-Xmx64m").logsIn(root)) {
            cluster.start(0, 1);
            cluster.memory(112 << 20).start(2);
            Leasehold client = cluster.client(0, 1);
            var pages = client.map("pages", Codec.INT, Codec.BYTES).timeout(TestCluster.LONG).replicasOn(0, 1, 2).open();
            IntStream.range(0, 220).forEach(key -> pages.set(key, PAGE));
            Replicas.awaitInSync(client, 1, 0, 1, 2);

            cluster.stop(2);
            Await.until(TestCluster.LONG, "the others miss it", () -> IntStream.of(0, 1)
                    .allMatch(node -> cluster.node(node).child().log().contains("node 2 does not respond")));

            assertThatThrownBy(() -> IntStream.range(220, 1000).forEach(key -> pages.set(key, PAGE)))
                    .isInstanceOf(CapacityException.class).hasMessageContaining("node 2 has room for");
            cluster.start(2);
            Replicas.awaitInSync(client, 1, 0, 1, 2);
        }
    }
}
