package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.StructureInfo;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Moves the data of a running released node into a replicated cluster, with `leasehold dump` and `leasehold restore`.
// An interrupt does not end a read from a child process, so the timeout needs a thread of its own.
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class MigrationTest {
    private static final NodeOptions OPTIONS = NodeOptions.ofMemory(128 << 20);
    /// What a dump has of the options of a map and three queues, which replicated ones do not store.
    private static final int OPTION_BYTES = 49 + 3 * 54;

    private final List<DurableNode> cluster = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void stopCluster() {
        cluster.parallelStream().forEach(DurableNode::close);
    }

    private static String leasehold(int status, Object... arguments) throws IOException, InterruptedException {
        Process process = Jvm.of("io.leasehold.tools.LeaseholdMain").shortLived().arguments(List.of(arguments)).arguments("--timeout", "30")
                .builder().redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(status);
        return output;
    }

    private String startCluster() {
        List<Integer> ports = Stream.generate(Ports::unused).limit(3).toList();
        List<String> addresses = ports.stream().map(port -> "127.0.0.1:" + port).toList();
        for (int node = 0; node < ports.size(); node++) {
            cluster.add(DurableNode.start(OPTIONS.withNode(node).withDevice(OPTIONS.device().withAddress("127.0.0.1", ports.get(node))),
                    directory.resolve("node-" + node), addresses));
        }
        return String.join(",", addresses);
    }

    @Test
    void aDumpOfARunningReleasedNodeRestoresWholeIntoAReplicatedCluster() throws Exception {
        Path file = directory.resolve("dump");
        String members = startCluster();
        try (Nodes nodes = Nodes.start(List.of(Nodes.Version.V0_1_0));
                ReleasedClient released = ReleasedClient.of(Release.V0_1_0, Client.class, Link.TCP, nodes.addresses());
                Leasehold source = Leasehold.connect(nodes.addresses().getFirst().toString());
                Leasehold target = Leasehold.connect(members)) {
            released.run(Client.Step.STORE);
            assertThat(leasehold(2, "dump", "--node", nodes.addresses().getFirst(), file)).contains("name the structures");
            leasehold(0, "dump", "--node", nodes.addresses().getFirst(), file, "map", "plain", "bounded", "acknowledged", "memory");
            Await.until(Duration.ofSeconds(60), "all have joined",
                    () -> target.members().list().stream().filter(member -> member.state() == Members.State.ACTIVE).count() == 3);
            leasehold(0, "restore", "--node", members, "--replicas", 3, file);

            assertHoldsTheSame(target, source);
            // The dump has changed nothing at its source.
            released.run(Client.Step.READ_AND_CHANGE);
            assertThat(leasehold(0, "dump", "--node", members, directory.resolve("again"))).contains("5 structures with 188 items");
            assertThat(Files.size(directory.resolve("again"))).isEqualTo(Files.size(file) - OPTION_BYTES);
        }
    }

    @Test
    void aRunningMemberOf020IsScannedWithANote_andIsSentNoObject() throws Exception {
        Path file = directory.resolve("dump");
        String members = startCluster();
        try (Nodes nodes = Nodes.startDurable(List.of(Nodes.Version.V0_2_0), directory.resolve("old"));
                DurableClient source = new DurableClient(Link.TCP, nodes.addresses());
                Leasehold target = Leasehold.connect(members)) {
            source.run(DurableClient.Step.WRITE_ROUND);
            Object old = nodes.addresses().getFirst();
            assertThat(leasehold(7, "dump", "--node", old, file)).contains("not of one moment", "lacks the object 'journal'");
            leasehold(0, "restore", "--node", members, file);
            new DurableData(target, 1).assertStructuresHold(1);
            assertThat(target.describe("journal")).isEmpty();

            target.object("journal", new Journal()).replicas(1).open().apply("line");
            leasehold(0, "dump", "--force", "--node", members, file);
            assertThat(leasehold(2, "restore", "--replace", "--node", old, file)).contains("upgrade them first");
            source.run(DurableClient.Step.READ);
        }
    }

    private static void assertHoldsTheSame(Leasehold target, Leasehold source) {
        Function<StructureInfo, List<?>> shape = info -> List.of(info.type(), info.codecs(), info.capacity(), info.visibility());
        assertThat(target.list()).hasSize(5).allSatisfy(info -> assertThat(info).returns(3, copy -> copy.replicas())
                .extracting(shape).isEqualTo(shape.apply(source.describe(info.name()).orElseThrow())));
        var map = target.map("map", Codec.UTF_8, Codec.UTF_8).open();
        assertThat(Map.copyOf(map)).hasSize(152).isEqualTo(Map.copyOf(source.map("map", Codec.UTF_8, Codec.UTF_8).open()));
        assertThat(map.scan().filter(entry -> !entry.timeToLive().isZero())).singleElement()
                .satisfies(entry -> assertThat(entry.timeToLive()).isBetween(Duration.ofMinutes(55), Duration.ofMinutes(61)));
        for (String name : List.of("plain", "bounded")) {
            assertThat(List.copyOf(target.queue(name, Codec.UTF_8).open())).isNotEmpty()
                    .isEqualTo(List.copyOf(source.queue(name, Codec.UTF_8).open()));
        }
        assertThat(List.copyOf(target.queue("acknowledged", Codec.UTF_8).open())).containsExactly("given back", "waiting");
        byte[] start = new byte[6];
        target.memory("memory", 4096).replicas(3).open().read(0, MemorySegment.ofArray(start));
        assertThat(start).asString(UTF_8).isEqualTo("stored");
    }

    @Test
    void aDumpRestoresIntoAClusterWhoseNodesCannotListTheirNames() throws Exception {
        Path file = directory.resolve("dump");
        try (Nodes nodes = Nodes.start(List.of(Nodes.Version.V0_1_0, Nodes.Version.V0_1_0))) {
            String both = nodes.addresses().getFirst() + "," + nodes.addresses().getLast();
            leasehold(0, "put", "--node", both, "map", "key", "saved");
            leasehold(0, "dump", "--node", both, file, "map");
            leasehold(0, "put", "--node", both, "map", "key", "later");
            leasehold(0, "restore", "--node", both, "--replace", file);
            assertThat(leasehold(0, "get", "--node", both, "map", "key")).contains("saved");
        }
    }
}
