package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// Machines without replicas meet the nodes and the commands of 0.5.0, which know nothing of them.
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class MachinesBesideReleaseTest {
    @Test
    void anEarlierNodeIsNamedAsTheCause_andKeepsNoName() throws IOException {
        try (TestCluster nodes = Version.start(List.of(Version.V0_5_0));
                Leasehold client = Leasehold.connect(nodes.addresses().getFirst().toString())) {
            assertThatIllegalArgumentException().isThrownBy(client.sortedMap("sorted", KeyOrder.INT, Codec.INT)::open)
                    .withMessageContaining("0.5.0 or earlier");
            assertThat(client.list()).isEmpty();
        }
    }

    @Test
    void earlierCommandsListOneAsOther_andDumpTheRest(@TempDir Path directory) throws IOException, InterruptedException {
        try (TestCluster nodes = Version.start(List.of(Version.CURRENT));
                Leasehold client = Leasehold.connect(nodes.addresses().getFirst().toString())) {
            client.sortedMap("sorted", KeyOrder.INT, Codec.INT).open().put(1, 2);
            client.counter("count").open().set(7);
            Path dump = directory.resolve("all.dump");

            assertThat(released(nodes, "ls")).containsPattern("sorted +other");
            assertThat(released(nodes, "dump", dump.toString())).contains("sorted").doesNotContain("Exception");

            client.destroyCounter("count");
            String _ = released(nodes, "restore", dump.toString());
            assertThat(client.counter("count").open().get()).isEqualTo(7);
            assertThat(client.sortedMap("sorted", KeyOrder.INT, Codec.INT).open().get(1)).isEqualTo(2);
        }
    }

    private static String released(TestCluster nodes, String... words) throws IOException, InterruptedException {
        Process process = Jvm.of("io.leasehold.tools.LeaseholdMain").shortLived().classPath(Version.V0_5_0.classPath()).arguments(words)
                .arguments("--node", nodes.addresses().getFirst().toString()).builder().redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
