package io.leasehold.replication.raft;

import io.leasehold.structures.internal.replicated.Peers;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Request;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;

/// Carries the messages of Ratis as calls, which are the fabric's SEND and RECV. Thread-safe.
public final class Transport implements RaftServerRpc {
    private static final int VOTE = 1;
    static final int APPEND = 2;
    static final int SNAPSHOT = 3;
    private static final int ELECT = 4;
    /// An election waits for the slowest voter if the others disagree.
    private static final Duration VOTE_TIMEOUT = Duration.ofMillis(500);
    private static final Duration APPEND_TIMEOUT = Duration.ofSeconds(5);
    /// The last piece of a snapshot waits for the sync of all.
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(60);

    private final Peers peers;

    /// What Ratis instantiates by its name.
    public static final class Type implements RpcType {
        /// For Ratis.
        public Type() {
        }

        @Override
        public String name() {
            return Type.class.getName();
        }

        @Override
        public ServerFactory newFactory(Parameters parameters) {
            Transport transport = parameters.getNonNull(Transport.class.getName(), Transport.class);
            return new ServerFactory() {
                @Override
                public RaftServerRpc newRaftServerRpc(RaftServer server) {
                    return transport;
                }

                @Override
                public RpcType getRpcType() {
                    return Type.this;
                }
            };
        }
    }

    Transport(Peers peers) {
        this.peers = peers;
    }

    Parameters asParameters() {
        Parameters parameters = new Parameters();
        parameters.put(Transport.class.getName(), this, Transport.class);
        return parameters;
    }

    /// Has `server` handle a message that has come.
    static CompletableFuture<byte[]> receive(RaftServer server, Request.Raft call) throws IOException {
        CompletableFuture<? extends MessageLite> reply = switch (call.method()) {
            case VOTE -> {
                RequestVoteRequestProto request = RequestVoteRequestProto.parseFrom(call.message());
                yield CompletableFuture.completedFuture(addressee(server, request.getServerRequest()).requestVote(request));
            }
            case APPEND -> {
                AppendEntriesRequestProto request = AppendEntriesRequestProto.parseFrom(call.message());
                yield addressee(server, request.getServerRequest()).appendEntriesAsync(request);
            }
            case SNAPSHOT -> {
                InstallSnapshotRequestProto request = InstallSnapshotRequestProto.parseFrom(call.message());
                yield CompletableFuture.completedFuture(addressee(server, request.getServerRequest()).installSnapshot(request));
            }
            case ELECT -> {
                StartLeaderElectionRequestProto request = StartLeaderElectionRequestProto.parseFrom(call.message());
                yield CompletableFuture.completedFuture(addressee(server, request.getServerRequest()).startLeaderElection(request));
            }
            default -> throw Decoder.unknown("Raft method", call.method());
        };
        return reply.thenApply(MessageLite::toByteArray);
    }

    /// A node must not answer for an earlier one of its number.
    private static RaftServer addressee(RaftServer server, RaftRpcRequestProto header) throws IOException {
        if (!header.getReplyId().equals(server.getId().toByteString())) {
            throw new IOException("this is " + server.getId() + ", not " + header.getReplyId().toStringUtf8());
        }
        return server;
    }

    /// Every failure is a plain [IOException], after which Ratis tries again.
    private byte[] send(int method, RaftRpcRequestProto header, MessageLite message, Duration timeout) throws IOException {
        int group = Names.group(RaftGroupId.valueOf(header.getRaftGroupId().getId()));
        byte[] request = new Request(peers.cluster(), group, new Request.Raft(method, message.toByteArray())).encode();
        Answer answer;
        try {
            answer = peers.call(Names.node(RaftPeerId.valueOf(header.getReplyId())), request, timeout).answer();
        } catch (RuntimeException e) {
            throw new IOException(e.getMessage(), e);
        }
        if (answer instanceof Answer.Data(byte[] reply)) {
            return reply;
        }
        throw new IOException(header.getReplyId().toStringUtf8() + " answered " + answer);
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        return RequestVoteReplyProto.parseFrom(send(VOTE, request.getServerRequest(), request, VOTE_TIMEOUT));
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return AppendEntriesReplyProto.parseFrom(send(APPEND, request.getServerRequest(), request, APPEND_TIMEOUT));
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        return InstallSnapshotReplyProto.parseFrom(send(SNAPSHOT, request.getServerRequest(), request, SNAPSHOT_TIMEOUT));
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request) throws IOException {
        return StartLeaderElectionReplyProto.parseFrom(send(ELECT, request.getServerRequest(), request, VOTE_TIMEOUT));
    }

    @Override
    public RpcType getRpcType() {
        return new Type();
    }

    /// Peers are found by their numbers, and this listens nowhere itself.
    @Override
    public @Nullable InetSocketAddress getInetSocketAddress() {
        return null;
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> added) {
    }

    @Override
    public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {
    }

    @Override
    public void start() {
    }

    @Override
    public void close() {
    }
}
