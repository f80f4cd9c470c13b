package io.leasehold.replication.raft;

import static io.leasehold.replication.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.replication.objects.ObjectHost;
import io.leasehold.replication.state.Tables;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.internal.replicated.Peers;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.retry.SystemSources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A real replica on node 0, whose leaders the test plays. The thread that writes its log waits until the test lets it go.
@Timeout(120)
final class InboxTest {
    private static final String LOG_THREAD = "SegmentedRaftLogWorker.runWorker";
    private static final int GROUP = 1;
    private static final List<Layout.Member> FOUNDERS =
            IntStream.range(0, 3).mapToObj(node -> new Layout.Member(node, 0, "", 0, false)).toList();
    /// A response that is wrongly early comes within milliseconds.
    private static final Duration EARLY = Duration.ofMillis(300);

    @TempDir
    Path root;
    private final Leasehold client = Leasehold.embedded();
    private final CountDownLatch disk = new CountDownLatch(1);
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private DataDirectory data;
    private Groups groups;

    @BeforeEach
    void start() {
        CodeInjectionForTesting.put(LOG_THREAD, (_, _, _) -> Uninterruptibles.awaitUninterruptibly(disk, LONG));
        Random random = new Random(1);
        data = DataDirectory.open(root, 0, random);
        data.update(identity -> identity.asFounder(List.of(0, 1, 2)));
        startGroups(random);
        groups.ensure(GROUP, FOUNDERS);
    }

    private void startGroups(Random random) {
        groups = new Groups(data, new Peers(Peers.Seeds.of(client.session()), System::nanoTime),
                new Surroundings(new Tables(client.session(), SystemSources.PACING, random, _ -> { }), ObjectHost.load(System::nanoTime),
                        System::nanoTime, InstantSource.system(), random, _ -> 0, new Timeouts(Duration.ofSeconds(30)), () -> 700,
                        () -> Condition.WELL, new Activity(System::nanoTime), failure::complete));
        groups.start();
    }

    @AfterEach
    void stop() {
        disk.countDown();
        CodeInjectionForTesting.remove(LOG_THREAD);
        groups.close();
        data.close();
        client.close();
        assertThat(failure).isNotDone();
    }

    private static RaftRpcRequestProto from(int node) {
        return RaftRpcRequestProto.newBuilder().setRequestorId(Names.peer(node, 0).toByteString())
                .setReplyId(Names.peer(0, 0).toByteString())
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(Names.group(GROUP).toByteString())).build();
    }

    private CompletableFuture<byte[]> send(int method, MessageLite message) {
        try {
            return groups.receive(GROUP, new Request.Raft(method, message.toByteArray()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The node with the number of `term` sends entries from index 0 on, and commits none.
    private CompletableFuture<byte[]> append(int term, String... entries) {
        AppendEntriesRequestProto.Builder request =
                AppendEntriesRequestProto.newBuilder().setServerRequest(from(term)).setLeaderTerm(term).setLeaderCommit(-1);
        for (int index = 0; index < entries.length; index++) {
            request.addEntries(LogEntryProto.newBuilder().setTerm(term).setIndex(index).setStateMachineLogEntry(StateMachineLogEntryProto
                    .newBuilder().setClientId(ByteString.copyFrom(new byte[16])).setLogData(ByteString.copyFromUtf8(entries[index]))));
        }
        return send(Transport.APPEND, request.build());
    }

    private static void assertAcknowledged(CompletableFuture<byte[]> response) throws IOException {
        assertThat(AppendEntriesReplyProto.parseFrom(response.join()).getResult()).isEqualTo(AppendEntriesReplyProto.AppendResult.SUCCESS);
    }

    private Path file(String name) {
        return GroupFiles.of(root, GROUP).resolve(name);
    }

    private String log() throws IOException {
        return Files.readString(file("current/log_inprogress_0"), StandardCharsets.ISO_8859_1);
    }

    private void checkAtNextStart() {
        groups.close();
        data.close();
        data = DataDirectory.open(root, 0, new Random(1));
    }

    @Test
    void aRepeatedAppendIsNotAcknowledgedBeforeItsSync() throws IOException {
        CompletableFuture<byte[]> first = append(1, "first");
        CompletableFuture<byte[]> repeated = append(1, "first");
        assertThat(repeated.copy()).failsWithin(EARLY);
        disk.countDown();
        assertAcknowledged(first);
        assertAcknowledged(repeated);
    }

    @Test
    void aNewLeadersAppendAtTheSameIndexIsStored_notTakenForARepetition() throws IOException {
        CompletableFuture<byte[]> _ = append(1, "old", "older");
        CompletableFuture<byte[]> later = CompletableFuture.supplyAsync(() -> append(2, "new").join(), Thread::startVirtualThread);
        assertThat(later.copy()).failsWithin(EARLY);
        disk.countDown();
        assertAcknowledged(later);
        assertThat(log()).contains("new").doesNotContain("old");
        // The log has rightly become shorter.
        checkAtNextStart();
    }

    @Test
    void anEntryThatWasAcknowledgedAndNeverAppliedIsMissed() throws IOException {
        disk.countDown();
        assertAcknowledged(append(1, "first", "second"));
        groups.close();
        Files.writeString(file("current/log_inprogress_0"), log().substring(0, log().indexOf("second")), StandardCharsets.ISO_8859_1);
        assertThatThrownBy(this::checkAtNextStart).hasMessageContaining("log_inprogress_0 is damaged");
    }

    @Test
    void aVoteThatWasGrantedIsMissed() throws IOException {
        disk.countDown();
        String before = Files.readString(file("current/raft-meta"));
        assertThat(RequestVoteReplyProto.parseFrom(send(Transport.VOTE, RequestVoteRequestProto.newBuilder().setServerRequest(from(2))
                .setCandidateTerm(7).build()).join()).getServerReply().getSuccess()).isTrue();
        groups.close();
        Files.writeString(file("current/raft-meta"), before);
        assertThatThrownBy(this::checkAtNextStart).hasMessageContainingAll("raft-meta is stale", "term 7 and voted for n2");
    }

    private void sendPiece(String attempt, boolean isLast) {
        CompletableFuture<byte[]> _ = send(Transport.SNAPSHOT, piece(attempt, isLast).build());
    }

    private static InstallSnapshotRequestProto.Builder piece(String attempt, boolean isLast) {
        return InstallSnapshotRequestProto.newBuilder().setServerRequest(from(1))
                .setLeaderTerm(1).setSnapshotChunk(InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder().setRequestId(attempt)
                        .setTermIndex(TermIndex.valueOf(1, 9).toProto()).setDone(isLast)
                        .addFileChunks(FileChunkProto.newBuilder().setFilename("sm/snapshot.1_9").setDone(isLast)
                                .setData(ByteString.copyFromUtf8("rotten")).setFileDigest(ByteString.copyFrom(new byte[16]))));
    }

    @Test
    void aTransferThatFailsOrIsGivenUpLeavesNothing() throws IOException {
        disk.countDown();
        sendPiece("a", false);
        sendPiece("b", false);
        assertThat(file("tmp").toFile().list()).containsExactly("snapshot-b");
        assertThatThrownBy(() -> sendPiece("c", true)).hasMessageContaining("MD5 mismatch");
        assertThat(file("tmp")).doesNotExist();
        sendPiece("d", false);
        assertAcknowledged(append(1, "entry"));
        assertThat(file("tmp")).doesNotExist();
    }

    @Test
    void aReplicaWithALogIsNotRestartedUnderATransfer_whileItShowsNoMembers() throws IOException {
        disk.countDown();
        assertAcknowledged(append(1, "entry"));
        checkAtNextStart();
        startGroups(new Random(2));
        sendPiece("a", false);
        assertThat(groups.progress().getFirst().voters()).isEmpty();

        groups.ensure(GROUP, FOUNDERS);

        assertThat(file("tmp").toFile().list()).containsExactly("snapshot-a");
    }

    @Test
    void aReplicaThatWasDeletedTakesNothingOfTheTimeWhenItWasAMember() {
        disk.countDown();
        groups.forget(GROUP);
        groups.ensure(GROUP, FOUNDERS);

        assertThat(groups.progress().getFirst().voters()).isEmpty();
        assertThatThrownBy(() -> append(1, "of a deposed leader").join()).hasMessageContaining("admitted anew");
        assertThatThrownBy(() -> offerSnapshot(5, FOUNDERS)).hasMessageContaining("admitted anew");
        assertThatThrownBy(() -> offerSnapshot(10, FOUNDERS.subList(1, 3))).hasMessageContaining("admitted anew");
        offerSnapshot(9, FOUNDERS.subList(1, 3));
        assertThatThrownBy(() -> send(Transport.VOTE, RequestVoteRequestProto.newBuilder().setServerRequest(from(2)).build()).join())
                .hasMessageContaining("admitted anew");
        checkAtNextStart();
        assertThat(data.identity().forgotten()).containsExactly(GROUP);
    }

    /// Sends the first piece of a snapshot of entry 9.
    private void offerSnapshot(long membersIndex, List<Layout.Member> members) {
        RaftConfigurationProto.Builder peers = RaftConfigurationProto.newBuilder();
        Names.peers(members).forEach(peer -> peers.addPeers(peer.getRaftPeerProto()));
        send(Transport.SNAPSHOT, piece("a", false).setLastRaftConfigurationLogEntryProto(
                LogEntryProto.newBuilder().setIndex(membersIndex).setConfigurationEntry(peers)).build()).join();
    }
}
