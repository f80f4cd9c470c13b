package io.leasehold.checks;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.tuple;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import com.google.common.base.Stopwatch;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.StructureInfo;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.testkit.Await;
import io.leasehold.tools.dump.DirectorySource;
import io.leasehold.tools.dump.Dumper;
import io.leasehold.tools.dump.Restorer;
import io.leasehold.tools.types.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Opens the data directories and the dumps that [Recorder] had the releases write. Each node was killed, so its logs are still open.
@Timeout(180)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class ReleasedFilesTest {
    private static final int ROUNDS = 2;

    @TempDir
    Path directory;

    private Leasehold startNode() {
        return Leasehold.builder().embedded(NodeOptions.ofMemory(128 << 20), directory.resolve("data")).connect();
    }

    @ParameterizedTest
    @EnumSource(mode = EXCLUDE, names = "V0_1_0")
    void theDataDirectoryOpensWhole_andKeepsLaterWrites(Release release) throws Exception {
        unpack(Recorder.directoryOf(release.name()), directory.resolve("data"));
        for (int rounds = ROUNDS; rounds <= ROUNDS + 1; rounds++) {
            try (Leasehold client = startNode()) {
                assertThat(client.describe("journal")).isPresent();
                DurableData data = assertHolds(client, rounds);
                data.assertObjectHolds(rounds);
                data.writeRound();
                if (release != Release.V0_2_0) {
                    AddedData added = assertHoldsAdded(client, rounds);
                    added.writeRound();
                    assertThat(client.list()).extracting(StructureInfo::name).contains("token of passed", "token of kept");
                    added.acquire("passed").unlock();
                    added.acquire("kept").unlock();
                }
                if (release.isAtLeast(Release.V0_4_0)) {
                    new RevisingClient(client, 1).assertHolds(rounds);
                    new RevisingClient(client, 1).writeRound();
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource(from = "V0_3_0")
    void aHoldInTheDataDirectoryIsWaitedOut(Release release) throws Exception {
        unpack(Recorder.directoryOf(release.name()), directory.resolve("data"));
        Stopwatch sinceStart = Stopwatch.createStarted();
        // An embedded node has no grace, so only the hold itself keeps the lock.
        try (Leasehold client = startNode()) {
            new AddedData(client, 1).acquire("kept").unlock();
            assertThat(sinceStart.elapsed()).isGreaterThan(Duration.ofMillis(LockRequest.TERM_MILLIS * 11L / 9));
        }
    }

    private void restore(String fixture, Leasehold client) throws IOException {
        Path file = directory.resolve("dump");
        try (var in = new GZIPInputStream(Files.newInputStream(Recorder.dumpOf(fixture)))) {
            Files.copy(in, file, REPLACE_EXISTING);
        }
        new Restorer(client, InstantSource.system(), new Progress(_ -> { }, () -> 0), Optional.empty(), false).read(file);
    }

    @Test
    void theDumpOf020RestoresWhole() throws Exception {
        try (Leasehold client = startNode()) {
            restore(Release.V0_2_0.name(), client);
            assertHolds(client, ROUNDS);
            DurableClient.assertArenaHolds(client);
        }
    }

    @ParameterizedTest
    @EnumSource(from = "V0_3_0")
    void aLaterDumpRestoresWhole(Release release) throws Exception {
        // JCache needs an address.
        try (TestCluster nodes = Version.startDurable(List.of(Version.CURRENT), directory);
                Leasehold client = DurableClient.connect(Link.TCP, nodes.endpoints())) {
            DurableClient.awaitInSync(client, 1);
            restore(release.name(), client);
            assertHolds(client, ROUNDS).assertObjectHolds(ROUNDS);
            AddedData added = assertHoldsAdded(client, ROUNDS);
            for (String lock : List.of("passed", "kept")) {
                assertThat(client.counter("token of " + lock).replicas(1).mustExist().open().get()).isPositive();
                added.acquire(lock).unlock();
            }
            DurableClient.assertArenaHolds(client);
            new VolatileData(client, DurableClient.list(nodes.endpoints())).assertHolds();
            if (release.isAtLeast(Release.V0_4_0)) {
                new RevisingClient(client, 0).assertHolds(ROUNDS);
                new RevisingClient(client, 1).assertHolds(ROUNDS);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(from = "V0_5_0")
    void aDataDirectoryKeepsTheFloorOfItsTokens_andIsKnownForACopy(Release release) throws Exception {
        unpack(Recorder.directoryOf(Recorder.floorOf(release)), directory.resolve("data"));
        try (Leasehold client = startNode()) {
            assertThat(directory.resolve("data/restored")).exists();
            // Any floor ends the wait for the operator. This one raises no token.
            client.members().setTokenFloor(0);
            assertThat(client.counter("token of passed").replicas(1).mustExist().open().get()).isGreaterThan(Recorder.TOKEN_FLOOR);
            new AddedData(client, 1).acquire("passed").unlock();
        }
    }

    @ParameterizedTest
    @EnumSource(from = "V0_5_0")
    void aDumpSaysHowFarItsTokensWereAhead(Release release) throws Exception {
        try (Leasehold client = startNode()) {
            String demand = assertThatIllegalStateException().isThrownBy(() -> restore(Recorder.floorOf(release), client))
                    .withMessageContaining("token-floor").actual().getMessage();
            client.members().setTokenFloor(Long.parseLong(demand.substring(demand.lastIndexOf(' ') + 1)));
            restore(Recorder.floorOf(release), client);
            assertThat(client.counter("token of passed").replicas(1).mustExist().open().get()).isGreaterThan(Recorder.TOKEN_FLOOR);
            new AddedData(client, 1).acquire("passed").unlock();
        }
    }

    @Tag("long")
    @ParameterizedTest
    @CsvSource({"V0_2_0, format=1", "V0_3_0, format=2", "V0_4_0, format=3", "V0_5_0, format=3"})
    void theDataDirectoryIsDumpedWhole_withoutBeingMigrated(Release release, String format) throws Exception {
        Path stopped = directory.resolve("stopped");
        unpack(Recorder.directoryOf(release.name()), stopped);
        Progress progress = new Progress(_ -> { }, () -> 0);
        Path file = new Dumper(new DirectorySource(List.of(stopped), List.of(), InstantSource.system(), progress), progress)
                .write(directory.resolve("dump"));
        assertThat(progress.gaps()).isEmpty();
        assertThat(stopped.resolve("identity")).content().startsWith(format);
        try (Leasehold client = startNode()) {
            new Restorer(client, InstantSource.system(), progress, Optional.empty(), false).read(file);
            assertHolds(client, ROUNDS).assertObjectHolds(ROUNDS);
            if (release != Release.V0_2_0) {
                assertHoldsAdded(client, ROUNDS);
            }
            if (release.isAtLeast(Release.V0_4_0)) {
                new RevisingClient(client, 1).assertHolds(ROUNDS);
            }
        }
    }

    private static AddedData assertHoldsAdded(Leasehold client, int rounds) {
        assertThat(client.list()).extracting(StructureInfo::name, StructureInfo::replicas)
                .containsAll(AddedData.NAMES.stream().map(name -> tuple(name, 1)).toList());
        AddedData data = new AddedData(client, 1);
        data.assertHolds(rounds);
        return data;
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
