package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.process.NativeServer;
import io.leasehold.lease.NodeSettings;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.internal.stream.StreamRequest;
import io.leasehold.replication.raft.Timeouts;
import io.leasehold.replication.stream.IncomingStreams;
import io.leasehold.rig.TestEntryPoints;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/// The process of one member of [BareRatis]. It prints a line once it listens, and ends when its standard input does.
public final class BareRatisMember implements IncomingStreams.Service {
    /// The first byte of a request. The response to a write is this byte if the group has committed it, and otherwise empty.
    static final byte WRITE = 0;
    static final byte VOTE = 1;
    static final byte APPEND = 2;

    private static final Timeouts TIMEOUTS = new Timeouts(NodeSettings.DEFAULTS.electionTimeout());
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));

    private final RaftServer server;
    private final RaftServer.Division division;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();

    private BareRatisMember(int self, Path directory, List<String> members) throws IOException {
        RaftProperties properties = (RaftProperties) inProduct("RatisSettings", "of", directory, TIMEOUTS);
        // No upkeep ends the haste of the first election here.
        Object _ = inProduct("RatisSettings", "hurry", properties, TIMEOUTS, false);
        properties.set(RaftConfigKeys.Rpc.TYPE_KEY, BareRatisTransport.Type.class.getName());
        List<RaftPeer> peers = IntStream.range(0, members.size())
                .mapToObj(member -> RaftPeer.newBuilder().setId(BareRatisTransport.peer(member)).build()).toList();
        server = RaftServer.newBuilder().setServerId(BareRatisTransport.peer(self)).setGroup(RaftGroup.valueOf(GROUP, peers))
                .setProperties(properties).setParameters(new BareRatisTransport(BareRatis.streams(self, members)).asParameters())
                .setOption(RaftStorage.StartupOption.RECOVER).setStateMachine(new BaseStateMachine()).build();
        server.start();
        division = server.getDivision(GROUP);
        Object _ = inProduct("PauseMonitor", "end", server);
        BareRatisTransport.keepSignals(RaftServer.Division.class, division);
    }

    /// The product keeps its settings and its repairs of Ratis to their package.
    private static Object inProduct(String type, String method, Object... arguments) {
        return TestEntryPoints.call(Timeouts.class.getPackageName() + "." + type, method, arguments);
    }

    /// Takes the member's number, its directory and the addresses of all members.
    public static void main(String[] arguments) throws IOException {
        int self = Integer.parseInt(arguments[0]);
        List<String> members = List.of(arguments).subList(2, arguments.length);
        IncomingStreams streams = new IncomingStreams(self, new BareRatisMember(self, Path.of(arguments[1]), members), System::nanoTime);
        RdmaDevice device = RdmaDevice.open(DeviceOptions.soft().withAddress(NativeServer.LOOPBACK, BareRatis.portOf(members.get(self)))
                .withLinks(Link.TCP));
        System.out.println(device.listen(request -> streams.handle((StreamRequest) request)).address());
        System.in.transferTo(OutputStream.nullOutputStream());
        System.exit(0);
    }

    @Override
    public CompletableFuture<byte[]> serveMember(byte[] request) {
        ByteBuffer body = ByteBuffer.wrap(request, 1, request.length - 1);
        try {
            return switch (request[0]) {
                case WRITE -> write(body);
                case VOTE -> CompletableFuture.completedFuture(server.requestVote(RequestVoteRequestProto.parseFrom(body)).toByteArray());
                case APPEND -> server.appendEntriesAsync(parseInPlace(body)).thenApply(MessageLite::toByteArray);
                default -> throw new IOException("no method " + request[0]);
            };
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static AppendEntriesRequestProto parseInPlace(ByteBuffer append) throws IOException {
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(append).newCodedInput();
        in.enableAliasing(true);
        return AppendEntriesRequestProto.parseFrom(in);
    }

    /// The server's method of this name would hand the request to another thread.
    private CompletableFuture<byte[]> write(ByteBuffer value) throws IOException {
        return ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(RaftClientRequest.newBuilder().setClientId(client)
                .setServerId(server.getId()).setGroupId(GROUP).setCallId(calls.incrementAndGet())
                .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(value))).setType(RaftClientRequest.writeRequestType()).build())
                .thenApply(reply -> reply.isSuccess() ? new byte[] {WRITE} : new byte[0]);
    }

    @Override
    public boolean admits(String principal) {
        return true;
    }

    @Override
    public void onHangUp(int node) {
    }
}
