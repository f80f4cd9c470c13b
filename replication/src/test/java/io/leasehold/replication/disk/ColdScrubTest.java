package io.leasehold.replication.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.leasehold.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, architectures = {"amd64", "aarch64"})
final class ColdScrubTest {
    private static boolean isCached(Path file) {
        try (FileChannel channel = FileChannel.open(file); Arena arena = Arena.ofConfined()) {
            return channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), arena).isLoaded();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void theFilesLeaveThePageCache_andLoseNoWrite(@TempDir Path root) throws IOException {
        assumeTrue(Set.of("ext4", "xfs", "btrfs").contains(Files.getFileStore(root).type()), "the files lie on a disk");
        byte[] bytes = new byte[100_000];
        new Random(1).nextBytes(bytes);
        try (DataDirectory data = DataDirectory.open(root, 0, new Random(1))) {
            Path current = Files.createDirectories(GroupFiles.current(GroupFiles.of(data.root(), 1)));
            Path synced = Files.write(current.resolve("log_0-9"), bytes);
            DataDirectory.sync(synced);
            Path unsynced = Files.write(current.resolve("log_inprogress_10"), bytes);

            // Linux skips a page that it is busy with.
            Await.until(Duration.ofSeconds(30), "the pages are dropped", () -> {
                data.dropCachedPages();
                return !isCached(synced) && !isCached(root.resolve("identity"));
            });
            assertThat(synced).hasBinaryContent(bytes);
            assertThat(unsynced).hasBinaryContent(bytes);
        }
    }

    /// Linux opens a directory, and fails the read as it does at a bad sector.
    @Test
    void aLogThatCannotBeReadIsDamageThatASnapshotMends(@TempDir Path root) throws IOException {
        Path segment = Files.createDirectories(GroupFiles.current(root).resolve("log_0-9"));

        assertThatThrownBy(() -> new LogFiles(root, 0, new Mark(), 0)).hasMessageContaining(segment.toString())
                .isInstanceOfSatisfying(Damage.class, damage -> assertThat(damage.isInLog()).isTrue());
    }
}
