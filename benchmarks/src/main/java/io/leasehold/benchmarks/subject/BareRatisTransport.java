package io.leasehold.benchmarks.subject;

import io.leasehold.replication.raft.Timeouts;
import io.leasehold.replication.stream.OutgoingStreams;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Objects;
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
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;

/// Sends the votes and appends of a [BareRatisMember] on the streams that nodes use. Thread-safe.
public final class BareRatisTransport implements RaftServerRpc {
    private final OutgoingStreams streams;

    /// What Ratis instantiates by its name.
    public static final class Type implements RpcType {
        @Override
        public String name() {
            return Type.class.getName();
        }

        @Override
        public ServerFactory newFactory(Parameters parameters) {
            return new ServerFactory() {
                @Override
                public RaftServerRpc newRaftServerRpc(RaftServer server) {
                    return parameters.getNonNull(BareRatisTransport.class.getName(), BareRatisTransport.class);
                }

                @Override
                public LogAppender newLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
                    LogAppender appender = ServerFactory.super.newLogAppender(server, leader, follower);
                    keepSignals(LogAppender.class, appender);
                    return appender;
                }

                @Override
                public RpcType getRpcType() {
                    return Type.this;
                }
            };
        }
    }

    BareRatisTransport(OutgoingStreams streams) {
        this.streams = streams;
    }

    /// Installs the product's `Wakeup`, without which a thread of Ratis sometimes sleeps through a write.
    static <T> void keepSignals(Class<T> type, T owner) {
        try {
            Method install = Class.forName(Timeouts.class.getPackageName() + ".Wakeup").getDeclaredMethod("install", type);
            install.setAccessible(true);
            install.invoke(null, owner);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot install the signals of a node", e);
        }
    }

    /// It has the form of a node's name, and a member's number is one digit.
    static RaftPeerId peer(int member) {
        return RaftPeerId.valueOf("n" + member + "-0");
    }

    Parameters asParameters() {
        Parameters parameters = new Parameters();
        parameters.put(BareRatisTransport.class.getName(), this, BareRatisTransport.class);
        return parameters;
    }

    private byte[] send(byte method, RaftRpcRequestProto header, MessageLite message) throws IOException {
        byte[] request = new byte[1 + message.getSerializedSize()];
        request[0] = method;
        message.writeTo(CodedOutputStream.newInstance(request, 1, request.length - 1));
        try {
            return Objects.requireNonNull(streams.call(header.getReplyId().byteAt(1) - '0', request, BareRatis.CALL_TIMEOUT));
        } catch (RuntimeException e) {
            throw new IOException(e);
        }
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        return RequestVoteReplyProto.parseFrom(send(BareRatisMember.VOTE, request.getServerRequest(), request));
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return AppendEntriesReplyProto.parseFrom(send(BareRatisMember.APPEND, request.getServerRequest(), request));
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        throw new IOException("the group takes no snapshots");
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request) throws IOException {
        throw new IOException("the group hands no leadership over");
    }

    @Override
    public RpcType getRpcType() {
        return new Type();
    }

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
        streams.close();
    }
}
