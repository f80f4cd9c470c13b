package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Job;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteWorkQueue;
import io.leasehold.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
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
            assertThatIllegalArgumentException().isThrownBy(client.rateLimiter("logins", Codec.INT).rate(1, Duration.ofHours(1))::open)
                    .withMessageContaining("upgrade it to 0.6.0");
            assertThat(client.list()).isEmpty();
        }
    }

    @Test
    void anEarlierNodeRefusesATopic_andNamesTheRelease(@TempDir Path root) throws IOException {
        try (TestCluster nodes = TestCluster.durable(root, 1).inProcesses()) {
            nodes.node(0).release(Version.V0_5_0.classPath());
            Leasehold client = nodes.startAll().connect();
            assertThatIllegalArgumentException().isThrownBy(client.topic("news", Codec.INT)::open).withMessageContaining("0.6.0");
            assertThatIllegalArgumentException().isThrownBy(client.topic("news", Codec.INT).replicas(1)::open)
                    .withMessageContaining("0.6.0");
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

    @Test
    void aWorkQueueDoesNotMoveToAnEarlierNode_norFromOne() throws IOException {
        try (TestCluster nodes = Version.start(List.of(Version.CURRENT, Version.V0_5_0))) {
            Leasehold client = nodes.connect();
            List<RemoteWorkQueue<Integer>> queues =
                    IntStream.range(0, 8).mapToObj(i -> client.workQueue("q" + i, Codec.INT).open()).toList();
            queues.forEach(queue -> queue.add(1));

            assertThatIllegalStateException().isThrownBy(() -> nodes.operator(0, 1).drain(0, false)).withMessageContaining("stays whole");
            assertThat(nodes.progress()).anyMatch(line -> line.contains("cannot move to node 1") && line.contains("0.5.0 or earlier"));
            assertThatIllegalStateException().isThrownBy(() -> nodes.operator(0, 1).drain(1, false)).withMessageContaining("cannot move");

            queues.forEach(queue -> queue.add(2));
            assertThat(queues).allSatisfy(queue -> assertThat(queue.scan().map(Job::value)).containsExactly(1, 2));
        }
    }

    /// Adds jobs, and opens the queue again whenever it is gone. It prints the number of the first job, and of each after an opening.
    private static final String PRODUCER = """
            import io.leasehold.structures.*;
            void main(String[] nodes) throws Exception {
                try (Leasehold client = Leasehold.connect(nodes[0])) {
                    int next = 0;
                    for (int openings = 0; openings < 2; openings++) {
                        RemoteWorkQueue<Integer> queue = client.workQueue("jobs", Codec.INT).open();
                        queue.add(next);
                        System.out.println("added " + next++);
                        try {
                            for (; openings == 0; next++) {
                                Thread.sleep(5);
                                queue.add(next);
                            }
                        } catch (io.leasehold.lease.NoSuchNameException gone) {
                            System.out.println(gone.effect());
                        }
                    }
                }
            }
            """;

    @Test
    void anEarlierClientOfAWorkQueueThatMovesOpensItAgain_andNoJobIsLostOrDoubled(@TempDir Path directory) throws Exception {
        try (TestCluster nodes = Version.start(List.of(Version.CURRENT, Version.CURRENT, Version.CURRENT))) {
            Process producer = Jvm.of(Files.writeString(directory.resolve("Producer.java"), PRODUCER).toString()).shortLived()
                    .classPath(Version.V0_5_0.classPath()).arguments(nodes.list()).builder().start();
            try (BufferedReader output = producer.inputReader()) {
                assertThat(output.readLine()).isEqualTo("added 0");
                Leasehold client = nodes.connect();

                nodes.operator(0, 1, 2).drain(client.session().openHeap("jobs").root().node(), false);

                assertThat(nodes.progress()).anyMatch(line -> line.contains("have to open it again"));
                assertThat(output.readLine()).isEqualTo("NONE");
                int last = Integer.parseInt(output.readLine().substring("added ".length()));
                assertThat(client.workQueue("jobs", Codec.INT).open().scan().map(Job::value).toList())
                        .isEqualTo(IntStream.rangeClosed(0, last).boxed().toList());
            } finally {
                producer.destroyForcibly();
            }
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
