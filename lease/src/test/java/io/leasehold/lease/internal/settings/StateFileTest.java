package io.leasehold.lease.internal.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.names.Listing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StateFileTest {
    private static final StateFile.Owner OWNER = new StateFile.Owner(1, "db2", 7471, "my shop", false, false);
    private static final List<Listing> PEERS = List.of(new Listing(0, 1, true, "soft:db1:7471"), new Listing(1, 0, false, "soft:db2:7471"));
    private static final String RECORDED = """
            leasehold-node-state 1
            cluster my+shop
            term 9000
            peer 0 1 clear soft:db1:7471
            peer 1 0 suspect soft:db2:7471
            end
            """;
    private static final long USUAL_GRACE_NANOS = 5_500_000_000L;
    private static final long ASSUMED_GRACE_NANOS = 7_638_888_888L;
    private static final Duration MAX_TERM = Duration.ofSeconds(90);

    private final AtomicLong clock = new AtomicLong();
    private final List<String> warnings = new ArrayList<>();
    @TempDir
    Path directory;

    private StateFile open(StateFile.Owner owner) {
        return StateFile.open(directory, owner, MAX_TERM, clock::get, warnings::add);
    }

    private Path file() {
        return directory.resolve("node-1-db2-7471");
    }

    @Test
    void theNextRunFindsThePeersAndWaitsOutTheLongestTerm() throws IOException {
        StateFile first = open(OWNER);
        assertThat(first.graceNanos()).isZero();
        assertThat(directory).isEmptyDirectory();
        first.remember(PEERS);
        assertThat(open(OWNER).graceNanos()).isZero();
        first.record(4500, false);
        first.record(9000, false);
        assertThat(Files.readString(file())).isEqualTo(RECORDED);

        StateFile second = open(OWNER);
        assertThat(second.recalledPeers()).isEqualTo(PEERS);
        assertThat(second.graceNanos()).isEqualTo(11_000_000_000L);
        assertThat(second.notice().orElseThrow()).contains(file().toString());
        assertThat(warnings).isEmpty();
    }

    @Test
    void aLongTermStaysOnRecordUntilARunHasWaitedItOut() throws IOException {
        Files.writeString(file(), RECORDED);
        open(OWNER).record(4500, false);
        StateFile next = open(OWNER);
        assertThat(next.graceNanos()).isEqualTo(11_000_000_000L);
        clock.addAndGet(next.graceNanos());
        next.record(4500, false);
        assertThat(open(OWNER).graceNanos()).isEqualTo(USUAL_GRACE_NANOS);
    }

    @Test
    void aRunThatHadWaitersDuringItsGraceForgetsTheEarlierRunToo() throws IOException {
        Files.writeString(file(), RECORDED.replace("term 9000\n", "term 9000\nown-locks\n"));
        StateFile busy = open(OWNER);
        busy.record(4500, false);
        clock.addAndGet(busy.graceNanos());
        busy.record(4500, false);
        assertThat(Files.readString(file())).isEqualTo(RECORDED.replace("term 9000", "term 4500"));
    }

    @Test
    void ownLocksStayOnRecordUntilARunHasWaitedThemOut() throws IOException {
        Files.writeString(file(), RECORDED);
        assertThat(open(OWNER).hadOwnLocks()).isFalse();
        open(OWNER).record(9000, true);
        assertThat(Files.readString(file())).isEqualTo(RECORDED.replace("term 9000\n", "term 9000\nown-locks\n"));
        open(OWNER).record(4500, false);
        StateFile next = open(OWNER);
        assertThat(next.hadOwnLocks()).isTrue();
        clock.addAndGet(next.graceNanos());
        next.record(4500, false);
        assertThat(open(OWNER).hadOwnLocks()).isFalse();
    }

    @Test
    void statedMembersOrAnotherClusterNameWin_andTheTermStillCounts() throws IOException {
        Files.writeString(file(), RECORDED);
        for (StateFile state : List.of(open(new StateFile.Owner(1, "db2", 7471, "my shop", true, false)),
                open(new StateFile.Owner(1, "db2", 7471, "other", false, false)))) {
            assertThat(state.recalledPeers()).isEmpty();
            assertThat(state.graceNanos()).isEqualTo(11_000_000_000L);
        }
    }

    @Test
    void aSharedTermStaysOnRecord() throws IOException {
        Files.writeString(file(), RECORDED);
        open(OWNER).share(20_000);
        open(OWNER).record(9000, true);
        assertThat(Files.readString(file())).isEqualTo(RECORDED.replace("term 9000\n", "term 9000\nshared 20000\nown-locks\n"));
        assertThat(open(OWNER).sharedMillis()).isEqualTo(20_000);
    }

    @Test
    void aNodeThatCannotKnowWaitsOutWhatItMayHaveGranted() throws IOException {
        assertThat(open(OWNER).remembers()).isTrue();
        for (StateFile state : List.of(StateFile.open(null, OWNER, MAX_TERM, clock::get, warnings::add),
                open(new StateFile.Owner(1, "db2", 7471, "my shop", false, true)))) {
            assertThat(state.graceNanos()).isEqualTo(ASSUMED_GRACE_NANOS);
            assertThat(state.remembers()).isFalse();
        }
        assertThat(warnings).isEmpty();
        for (String bad : List.of("", RECORDED.replace("end\n", ""), RECORDED.replace("state 1", "state 2"),
                RECORDED.replace("9000", "-1"), RECORDED.replace("peer 1", "peer 4000"))) {
            warnings.clear();
            Files.writeString(file(), bad);
            StateFile state = open(OWNER);
            assertThat(state.graceNanos()).isEqualTo(110_000_000_000L);
            assertThat(state.sharedMillis()).isEqualTo(90_000);
            assertThat(state.recalledPeers()).isEmpty();
            assertThat(warnings).singleElement().asString().contains(file().toString());
        }
    }

    @Test
    void aNodeThatCannotWriteSaysSoOnce() throws IOException {
        Path blocked = Files.createFile(directory.resolve("plain")).resolve("state");
        StateFile state = StateFile.open(blocked, OWNER, MAX_TERM, clock::get, warnings::add);
        state.remember(PEERS);
        state.record(4500, false);
        assertThat(state.graceNanos()).isEqualTo(ASSUMED_GRACE_NANOS);
        assertThat(state.remembers()).isFalse();
        assertThat(warnings).singleElement().asString().contains(blocked.toString(), "--members", "--state-dir");
    }

    @Test
    void aDirectoryKeepsOnlyItsLatestFiles_andThoseOfOthers() throws IOException {
        Path foreign = Files.setLastModifiedTime(Files.createFile(directory.resolve("notes")), FileTime.fromMillis(0));
        for (int port = 0; port <= StateFile.FILES_MAX; port++) {
            Files.setLastModifiedTime(Files.createFile(directory.resolve("node-0-db1-" + port)), FileTime.fromMillis(1000L * port));
        }
        open(OWNER);
        assertThat(directory.resolve("node-0-db1-0")).doesNotExist();
        assertThat(List.of(directory.resolve("node-0-db1-1"), foreign)).allMatch(Files::exists);
    }

    @Test
    void theUsualDirectoryFollowsTheEnvironment() {
        assertThat(StateFile.usualDirectory(Map.of("XDG_STATE_HOME", directory.toString()), "home"))
                .isEqualTo(directory.resolve("leasehold"));
        assertThat(StateFile.usualDirectory(Map.of("XDG_STATE_HOME", ""), "home")).isEqualTo(Path.of("home/.local/state/leasehold"));
    }
}
