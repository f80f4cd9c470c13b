package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.replication.disk.SnapshotFile;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// One file of a single node goes back, or is left as a power cut leaves it. The node has run twice, and taken a snapshot each time.
@Timeout(120)
@Tag("system")
final class LostFilesTest {
    private static final NodeOptions NODE = NodeOptions.ofMemory(32 << 20);
    private static final String SNAPSHOT = "snapshot\\.[0-9_]+";
    private static final String OPEN_LOG = "log_inprogress.*";

    /// The directory after the first run, just before the last write, and at the end.
    private static Path early;
    private static Path late;
    private static Path last;

    @TempDir
    Path data;

    @BeforeAll
    static void record(@TempDir Path root) throws IOException {
        early = root.resolve("early");
        late = root.resolve("late");
        last = root.resolve("last");
        try (Leasehold client = open(last)) {
            snapshot(client);
        }
        copy(last, early);
        Path draft = GroupFiles.of(last, 1).resolve(SnapshotFile.DRAFT);
        try (Leasehold client = open(last)) {
            snapshot(client);
            // More than a segment follows the snapshot.
            write(client, 9);
            var counter = client.counter("counter").timeout(LONG).replicas(1).open();
            counter.set(1);
            Await.until(LONG, "the files are still", () -> tryCopy(last, late));
            counter.set(2);
            // The snapshot of the stop would replace that log, so it has to fail.
            Files.createDirectories(draft.resolve("obstacle"));
        }
        MoreFiles.deleteRecursively(draft, RecursiveDeleteOption.ALLOW_INSECURE);
    }

    private static Leasehold open(Path directory) {
        return Leasehold.builder().embedded(NODE, directory).connect();
    }

    private static void write(Leasehold client, int halfMebibytes) {
        var map = client.map("map", Codec.INT, Codec.BYTES).timeout(LONG).replicas(1).open();
        byte[] value = new byte[32 << 10];
        Arrays.fill(value, (byte) 1);
        for (int round = 0; round < halfMebibytes; round++) {
            map.putAll(Maps.toMap(IntStream.range(0, 16).boxed().toList(), _ -> value));
        }
    }

    private static void snapshot(Leasehold client) {
        List<Path> before = find(last, SNAPSHOT);
        write(client, 17);
        Await.until(LONG, "a new snapshot", () -> find(last, SNAPSHOT).size() == 1 && !find(last, SNAPSHOT).equals(before));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.filter(one -> !one.toString().endsWith("lock")).toList()) {
                Path target = to.resolve(from.relativize(file).toString());
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }
    }

    private static boolean tryCopy(Path from, Path to) {
        try {
            copy(from, to);
            return true;
        } catch (IOException | UncheckedIOException _) {
            return false;
        }
    }

    /// The files of group 1 whose names match, the newest first.
    private static List<Path> find(Path root, String pattern) {
        Path group = GroupFiles.of(root, 1);
        return Stream.of(group.resolve("sm"), group.resolve("current"), root.resolve("watermarks")).filter(Files::exists)
                .flatMap(directory -> Stream.of(directory.toFile().list()).filter(name -> name.matches(pattern)).map(directory::resolve))
                .sorted(Comparator.comparingInt((Path file) -> file.toString().length()).thenComparing(Path::toString).reversed())
                .toList();
    }

    private Path file(String pattern) {
        return find(data, pattern).getFirst();
    }

    @BeforeEach
    void restore() throws IOException {
        copy(last, data);
    }

    private void assertRefused(String... parts) {
        assertThatThrownBy(() -> DataDirectory.open(data, 0, new Random(1)).close()).isInstanceOf(UncheckedIOException.class)
                .hasMessageContainingAll(parts).hasMessageContaining("members remove");
    }

    private void assertWhole() {
        try (Leasehold client = open(data)) {
            assertThat(client.counter("counter").timeout(LONG).open().incrementAndGet()).isEqualTo(3);
            assertThat(client.map("map", Codec.INT, Codec.BYTES).timeout(LONG).open()).hasSize(16);
        }
        DataDirectory.open(data, 0, new Random(1)).close();
    }

    @ParameterizedTest
    @CsvSource({"log_inprogress.*, log_inprogress", "log_\\d+-\\d+, log_", "snapshot\\.[0-9_]+, snapshot", ".*md5, .md5",
        "raft-meta, raft-meta", "raft-meta.conf, raft-meta.conf", "1, watermarks/1"})
    void aFileThatIsFlippedShortenedEmptiedOrMissingIsNamed(String pattern, String name) throws IOException {
        Path file = file(pattern);
        byte[] whole = Files.readAllBytes(file);
        byte[] flipped = whole.clone();
        flipped[whole.length - 5] ^= 1;
        for (byte[] bytes : List.of(flipped, Arrays.copyOf(whole, whole.length - 9), new byte[0])) {
            Files.write(file, bytes);
            assertRefused(name);
            assertThat(file).hasBinaryContent(bytes);
        }
        Files.delete(file);
        assertRefused(name, "missing");
        Files.write(file, whole);
        DataDirectory.open(data, 0, new Random(1)).close();
    }

    @Test
    void aLogThatLacksOnlyItsLastEntryIsNamed() throws IOException {
        Files.copy(find(late, OPEN_LOG).getFirst(), file(OPEN_LOG), StandardCopyOption.REPLACE_EXISTING);
        assertRefused(file(OPEN_LOG) + " is shortened or stale");
    }

    @ParameterizedTest
    @CsvSource({"snapshot\\.[0-9_]+", ".*md5", "raft-meta", "raft-meta.conf"})
    void aFileOfAnEarlierRunIsNamed(String pattern) throws IOException {
        Files.copy(find(early, pattern).getFirst(), file(pattern), StandardCopyOption.REPLACE_EXISTING);
        assertRefused(file(pattern).toString());
    }

    @ParameterizedTest
    @CsvSource({"sm, the snapshot up to", "current, raft-meta is stale", "'', raft-meta is stale"})
    void aDirectoryOfAnEarlierRunIsNamed(String directory, String message) throws IOException {
        MoreFiles.deleteRecursively(GroupFiles.of(data, 1).resolve(directory), RecursiveDeleteOption.ALLOW_INSECURE);
        copy(GroupFiles.of(early, 1).resolve(directory), GroupFiles.of(data, 1).resolve(directory));
        assertRefused(message);
    }

    @Test
    void whatAPowerCutLeavesIsNoDamage() throws IOException {
        // Of an entry that was not synced the first page is lost, and a later one has reached the disk.
        byte[] log = Files.readAllBytes(file(OPEN_LOG));
        Files.write(file(OPEN_LOG), new byte[4096], StandardOpenOption.APPEND);
        Files.write(file(OPEN_LOG), Arrays.copyOfRange(log, 8, log.length), StandardOpenOption.APPEND);
        // A segment that was never synced, and a deletion that was lost.
        Path group = GroupFiles.of(data, 1);
        Files.write(group.resolve("current/log_inprogress_9999"), new byte[512]);
        Files.write(group.resolve("current/log_0-3"), new byte[0]);
        // The log was deleted for a snapshot from a leader, whose move into place was lost.
        Files.move(group.resolve("sm"), Files.createDirectory(group.resolve("tmp")).resolve("snapshot-attempt"));
        copy(GroupFiles.of(early, 1).resolve("sm"), group.resolve("sm"));
        assertWhole();
        assertThat(group.resolve("tmp")).doesNotExist();
    }

    @Test
    void tooLittleMemoryIsRefusedWithTheMemoryThatSuffices(@TempDir Path large) {
        try (Leasehold client = open(large)) {
            client.map("map", Codec.INT, Codec.BYTES).timeout(LONG).replicas(1).open()
                    .putAll(Maps.toMap(IntStream.range(0, 200).boxed().toList(), _ -> new byte[60 << 10]));
            Await.until(LONG, "the node knows what it stores", () -> GroupFiles.storedBytes(large, 1) > 200 * (60 << 10));
        }
        assertThatThrownBy(() -> {
            try (DurableNode node = DurableNode.start(NodeOptions.ofMemory(4 << 20), large, List.of())) {
                node.whenEnded().join();
            }
        }).hasMessageContaining("do not fit into 4 MiB").hasMessageContaining("--memory 24m");
        try (Leasehold client = Leasehold.builder().embedded(NodeOptions.ofMemory(24 << 20), large).connect()) {
            assertThat(client.map("map", Codec.INT, Codec.BYTES).timeout(LONG).open()).hasSize(200);
        }
    }
}
