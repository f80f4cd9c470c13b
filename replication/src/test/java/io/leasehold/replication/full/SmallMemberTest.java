package io.leasehold.replication.full;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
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
}
