package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.internal.pages.DescriptorSocket;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// When a user logs out, systemd removes that user's files and directories from `/dev/shm`, even if a node of the user still runs.
@Timeout(180)
@EnabledOnOs(value = OS.LINUX, disabledReason = "mapped reads need Linux")
final class RemovedSocketTest {
    @TempDir
    private Path root;
    private Path directory;
    private TestCluster cluster;
    private RemoteHashMap<Integer, Integer> reader;
    private Path socket;

    @BeforeEach
    void start() throws IOException {
        directory = Files.createDirectory(root.resolve("shm"));
        cluster = TestCluster.inMemory(1).options(node -> node.withDevice(node.device().withSharedMemoryDirectory(directory)))
                .clients(usual -> usual.withDevice(DeviceOptions.soft().withLinks(Link.SHARED_MEMORY, Link.TCP)
                        .withSharedMemoryDirectory(directory))).startAll();
        reader = open();
        reader.put(1, 2);
        assertIsMapped(reader);
        socket = directory.toFile().listFiles((_, name) -> name.startsWith("leasehold-views-"))[0].toPath();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private RemoteHashMap<Integer, Integer> open() {
        return cluster.connect().map("map", Codec.INT, Codec.INT).timeout(TestCluster.LONG).open();
    }

    private static void assertIsMapped(RemoteHashMap<Integer, Integer> map) {
        assertThat(map.readPath()).hasToString("mapped");
        assertThat(map.get(1)).isEqualTo(2);
    }

    @Test
    void oldAndNewReadersMapAtOnce() throws IOException {
        var newcomer = open();
        Files.delete(socket);
        assertIsMapped(newcomer);
        Files.delete(socket);
        assertIsMapped(reader);
    }

    /// It tells a successor of the node to wait for the readers.
    @Test
    void itComesBackUnasked_withItsDirectory() throws IOException {
        Files.move(directory, root.resolve("removed"));
        Await.until(TestCluster.LONG, "the socket is back", () -> Files.exists(socket));
        assertIsMapped(open());
    }

    @Test
    void viewsLapseWhileItCannotComeBack() throws IOException {
        Leasehold client = cluster.connect();
        var map = client.map("map", Codec.INT, Codec.INT).timeout(TestCluster.LONG).open();
        assertIsMapped(map);
        Files.move(Files.createFile(root.resolve("other")), socket, StandardCopyOption.ATOMIC_MOVE);
        long calls = client.session().clients().calls();
        // After a minute the reader would ask by itself.
        Await.until(TestCluster.LONG.dividedBy(2), "reads call", () -> map.get(1) == 2 && client.session().clients().calls() > calls + 100);
    }

    /// Its listener could pass a ticket on to the node, and so get the files.
    @Test
    void noClientConnectsToAnotherSocketOfThatName() throws IOException {
        try (DescriptorSocket other = DescriptorSocket.listen(root.resolve("other"))) {
            Files.move(root.resolve("other"), socket, StandardCopyOption.ATOMIC_MOVE);
            var newcomer = open();
            assertThat(reader.readPath().toString()).contains("another file has taken the name", socket.toString());
            // A request in the background may have been under way, but is over now.
            Optional.ofNullable(other.accept()).ifPresent(DescriptorSocket::close);
            assertThat(reader.readPath().isMapped()).isFalse();
            assertThat(newcomer.readPath().toString()).contains("another file has taken the name");
            assertThat(newcomer.get(1)).isEqualTo(2);
            assertThat(other.accept()).isNull();
            Files.delete(socket);
            assertIsMapped(reader);
            assertIsMapped(newcomer);
        }
    }
}
