package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.ImmutableList;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A mapping outlives its node, but no read believes it then. The nodes are processes on this host.
@Timeout(240)
final class MappedOutageTest {
    private static final Duration SHORT = Duration.ofSeconds(1);

    private static RemoteHashMap<Integer, Integer> mapped(MapBuilder<Integer, Integer> builder, int value) {
        RemoteHashMap<Integer, Integer> map = builder.open();
        Await.until(TestCluster.LONG, "it is mapped", () -> catchThrowable(() -> {
            assertThat(map.readPath()).hasToString("mapped");
            assertThat(map.get(1)).isEqualTo(value);
        }) == null);
        return map;
    }

    private static MapBuilder<Integer, Integer> map(TestCluster cluster) {
        return cluster.connect().map("map", Codec.INT, Codec.INT).timeout(TestCluster.LONG);
    }

    @Test
    void aRestartedNodeLeavesNoStaleView_norItsSocket() throws IOException {
        try (TestCluster cluster = TestCluster.inMemory(1).inProcesses().memory(16 << 20).startAll()) {
            map(cluster).open().put(1, 1);
            var reader = mapped(map(cluster).timeout(SHORT), 1);
            assertThat(sockets(cluster.node(0))).hasSize(1);
            cluster.kill(0);
            cluster.start(0);
            assertThat(sockets(cluster.node(0))).isEmpty();
            map(cluster).open().put(1, 2);
            assertThatExceptionOfType(LeaseException.class).isThrownBy(() -> reader.get(1));
        }
    }

    private static List<Path> sockets(TestNode node) throws IOException {
        try (var names = Files.newDirectoryStream(DeviceOptions.soft().sharedMemoryDirectory(), "leasehold-views-" + node.port() + "-*")) {
            return ImmutableList.copyOf(names);
        }
    }

    @Test
    void aPausedLeaderIsNotReadAfterItsSuccessorHasWritten(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 3).inProcesses().startAll()) {
            Leasehold client = cluster.connect();
            var writer = client.map("map", Codec.INT, Codec.INT).replicas(3).partitions(1).timeout(TestCluster.LONG).open();
            writer.put(1, 1);
            var reader = mapped(map(cluster), 1);
            assertThat(reader).containsExactly(Map.entry(1, 1));
            TestNode leader = cluster.node(Replicas.leader(client, 1));
            leader.pause();
            writer.put(1, 2);
            assertThat(reader.get(1)).isEqualTo(2);
            leader.heal();
            writer.put(1, 3);
            assertThat(reader.get(1)).isEqualTo(3);
        }
    }

    @Test
    void aRestoreLeavesNoStaleView(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 1).over(Link.SHARED_MEMORY).startAll()) {
            map(cluster).replicas(1).open().put(1, 1);
            cluster.backUp();
            map(cluster).open().put(1, 2);
            var reader = mapped(map(cluster), 2);
            cluster.restore();
            assertThat(map(cluster).open().get(1)).isEqualTo(1);
            Throwable failure = catchThrowable(() -> assertThat(reader.get(1)).isEqualTo(1));
            assertThat(failure == null || failure instanceof LeaseException).as("%s is typed", failure).isTrue();
        }
    }

    /// The reader shares only the directory with the node. Its clock is far behind, so it would believe the node's deadline for days.
    @Test
    void aReaderInAContainerMaps_andStopsWithAPausedNode() throws Exception {
        List<String> container = List.of("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "--ipc", "--time",
                "--monotonic=-" + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime()) / 2, "setpriv", "--reuid=65534", "--regid=65534",
                "--clear-groups", "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search");
        Assumptions.assumeTrue(new ProcessBuilder(Stream.concat(container.stream(), Stream.of("true")).toList()).start().waitFor() == 0,
                "this user may not make namespaces");
        try (TestCluster cluster = TestCluster.inMemory(1).inProcesses().memory(16 << 20).startAll();
                Child reader = new Child(new ProcessBuilder(Stream.concat(container.stream(),
                        Child.small(Jvm.of(Reader.class)).arguments(cluster.list()).command().stream()).toList()))) {
            var writer = map(cluster).open();
            writer.put(1, 1);
            Await.until(TestCluster.LONG, "it is mapped", () -> reader.ask("path").equals("mapped"));
            writer.put(1, 2);
            assertThat(reader.ask("get")).isEqualTo("2");
            cluster.node(0).pause();
            // Its session would last for minutes, so only the deadline can have it call.
            Await.until(TestCluster.LONG, "it waits for the node", () -> reader.ask("get").equals("waits"));
            cluster.node(0).heal();
        }
    }

    /// Obeys the lines `path` and `get`.
    static final class Reader {
        public static void main(String[] arguments) throws Exception {
            Duration patience = Duration.ofMinutes(10);
            var map = Leasehold.builder().nodes(arguments[0]).options(SessionOptions.defaults().withTimeouts(patience, patience)).connect()
                    .map("map", Codec.INT, Codec.INT).timeout(patience).open();
            for (String line; (line = IO.readln()) != null;) {
                IO.println(line.equals("path") ? map.readPath() : CompletableFuture.supplyAsync(() -> String.valueOf(map.get(1)))
                        .completeOnTimeout("waits", 5, TimeUnit.SECONDS).join());
            }
            Runtime.getRuntime().halt(0);
        }
    }
}
