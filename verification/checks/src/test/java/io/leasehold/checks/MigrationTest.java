package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.StructureInfo;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// Moves the data of a running released node into a replicated cluster, with `leasehold dump` and `leasehold restore`.
// An interrupt does not end a read from a child process, so the timeout needs a thread of its own.
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class MigrationTest {
    /// What a dump has of the options of a map and three queues, which replicated ones do not store.
    private static final int OPTION_BYTES = 49 + 3 * 54;

    @AutoClose
    private TestCluster cluster;

    @TempDir
    Path directory;

    private static String leasehold(int status, Object... arguments) throws IOException, InterruptedException {
        Process process = Jvm.of("io.leasehold.tools.LeaseholdMain").shortLived().arguments(List.of(arguments)).arguments("--timeout", "30")
                .builder().redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(status);
        return output;
    }

    private String startCluster() {
        cluster = TestCluster.durable(directory, 3).memory(128 << 20).startAll();
        return cluster.list();
    }

    @Test
    void aDumpOfARunningReleasedNodeRestoresWholeIntoAReplicatedCluster() throws Exception {
        Path file = directory.resolve("dump");
        String members = startCluster();
        try (TestCluster nodes = Version.start(List.of(Version.V0_1_0));
                ReleasedClient released = ReleasedClient.of(Release.V0_1_0, Client.class, Link.TCP, nodes.endpoints());
                Leasehold source = Leasehold.connect(nodes.endpoints().getFirst().toString());
                Leasehold target = Leasehold.connect(members)) {
            released.run(Client.Step.STORE);
            assertThat(leasehold(2, "dump", "--node", nodes.endpoints().getFirst(), file)).contains("name the structures");
            leasehold(0, "dump", "--node", nodes.endpoints().getFirst(), file, "map", "plain", "bounded", "acknowledged", "memory");
            cluster.awaitFormed();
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
        try (TestCluster nodes = Version.startDurable(List.of(Version.V0_2_0), directory.resolve("old"));
                DurableClient source = new DurableClient(Link.TCP, nodes.endpoints());
                Leasehold target = Leasehold.connect(members)) {
            source.run(DurableClient.Step.WRITE_ROUND);
            Object old = nodes.endpoints().getFirst();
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
        try (TestCluster nodes = Version.start(List.of(Version.V0_1_0, Version.V0_1_0))) {
            String both = nodes.endpoints().getFirst() + "," + nodes.endpoints().getLast();
            leasehold(0, "put", "--node", both, "map", "key", "saved");
            leasehold(0, "dump", "--node", both, file, "map");
            leasehold(0, "put", "--node", both, "map", "key", "later");
            leasehold(0, "restore", "--node", both, "--replace", file);
            assertThat(leasehold(0, "get", "--node", both, "map", "key")).contains("saved");
        }
    }
}
