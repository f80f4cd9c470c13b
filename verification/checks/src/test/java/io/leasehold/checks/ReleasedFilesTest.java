package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.StructureInfo;
import io.leasehold.testkit.Await;
import io.leasehold.tools.dump.DirectorySource;
import io.leasehold.tools.dump.Dumper;
import io.leasehold.tools.dump.Restorer;
import io.leasehold.tools.types.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Opens the data directory and the dump that [Recorder] had 0.2.0 write. That node was killed, so its logs are still open.
@Timeout(180)
final class ReleasedFilesTest {
    private static final int ROUNDS = 2;

    @TempDir
    Path directory;

    private Leasehold startNode() {
        return Leasehold.builder().embedded(NodeOptions.ofMemory(128 << 20), directory.resolve("data")).connect();
    }

    @Test
    void theDataDirectoryOpensWhole_andKeepsLaterWrites() throws Exception {
        unpack(Recorder.directoryOf(Release.V0_2_0), directory.resolve("data"));
        for (int rounds = ROUNDS; rounds <= ROUNDS + 1; rounds++) {
            try (Leasehold client = startNode()) {
                assertThat(client.describe("journal")).isPresent();
                DurableData data = assertHolds(client, rounds);
                data.assertObjectHolds(rounds);
                data.writeRound();
            }
        }
    }

    @Test
    void theDumpRestoresWhole() throws Exception {
        Path file = directory.resolve("dump");
        try (var in = new GZIPInputStream(Files.newInputStream(Recorder.dumpOf(Release.V0_2_0)))) {
            Files.copy(in, file);
        }
        try (Leasehold client = startNode()) {
            new Restorer(client, InstantSource.system(), new Progress(_ -> { }, () -> 0), Optional.empty(), false).read(file);
            assertHolds(client, ROUNDS);
            DurableClient.assertArenaHolds(client);
        }
    }

    @Tag("long")
    @Test
    void theDataDirectoryIsDumpedWhole_withoutBeingMigrated() throws Exception {
        Path stopped = directory.resolve("stopped");
        unpack(Recorder.directoryOf(Release.V0_2_0), stopped);
        Progress progress = new Progress(_ -> { }, () -> 0);
        Path file = new Dumper(new DirectorySource(List.of(stopped), List.of(), progress), progress).write(directory.resolve("dump"));
        assertThat(progress.gaps()).isEmpty();
        assertThat(stopped.resolve("identity")).content().startsWith("format=1");
        try (Leasehold client = startNode()) {
            new Restorer(client, InstantSource.system(), progress, Optional.empty(), false).read(file);
            assertHolds(client, ROUNDS).assertObjectHolds(ROUNDS);
        }
    }

    private static DurableData assertHolds(Leasehold client, int rounds) {
        // Opening would create a structure that is missing.
        assertThat(client.list()).extracting(StructureInfo::name, StructureInfo::replicas).containsAll(
                List.of("counter", "map", "records", "expiring", "bounded", "acknowledged", "claims", "memory", "sorted").stream()
                        .map(name -> tuple(name, 1)).toList());
        DurableData data = new DurableData(client, 1);
        data.assertStructuresHold(rounds);
        var claims = DurableClient.claims(client, 1);
        Await.until(DurableData.TIMEOUT, "the claims lapse", () -> List.copyOf(claims).equals(List.of("claimed", "claimed")));
        return data;
    }

    private static void unpack(Path zip, Path into) throws IOException {
        Files.createDirectories(into);
        try (var in = new ZipInputStream(Files.newInputStream(zip))) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(into.resolve(entry.getName()));
                } else {
                    Files.copy(in, into.resolve(entry.getName()));
                }
            }
        }
    }
}
