package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.replication.disk.Watermark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DurabilityBarrierTest {
    private static long inheritedEntries(DurabilityBarrier barrier) {
        return LongStream.range(0, 30).filter(barrier::isInherited).count();
    }

    /// A leader waits for an inherited authority only from its own start.
    @Test
    void noEntryIsInheritedThatHasComeSinceTheStart_evenAtAnOldIndex(@TempDir Path root) throws IOException {
        Files.createDirectories(GroupFiles.of(root, 1).resolve("current"));
        Files.createDirectory(root.resolve("watermarks"));
        try (Watermark watermark = Watermark.open(root, 1)) {
            watermark.raise(TermIndex.valueOf(1, 9));
            DurabilityBarrier barrier = new DurabilityBarrier(watermark, null, new Activity(System::nanoTime), _ -> { });
            barrier.afterAppend(TermIndex.valueOf(2, 20), 20);
            barrier.truncate(15).join();
            assertThat(inheritedEntries(barrier)).isEqualTo(10);

            barrier.truncate(6).join();
            barrier.afterAppend(TermIndex.valueOf(3, 20), 20);
            assertThat(inheritedEntries(barrier)).isEqualTo(6);

            barrier.beforeInstall();
            assertThat(inheritedEntries(barrier)).isZero();
        }
    }
}
