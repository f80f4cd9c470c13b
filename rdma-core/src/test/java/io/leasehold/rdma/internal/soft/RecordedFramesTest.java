package io.leasehold.rdma.internal.soft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.internal.NicClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Pins frames 3, their handshake and the layout of the ring file to what the release wrote.
@Timeout(60)
final class RecordedFramesTest {
    private static final QueuePairAddress SOURCE = new QueuePairAddress(new EndpointAddress("soft", "host", 7471, 5), 6);

    @Test
    void aHeaderKeepsItsBytes() {
        ByteBuffer header = TcpOutput.allocate(Frame.HEADER_BYTES);
        Frame.put(header, 0, WorkRequests.WRITE, 3, 4, 5, 6, 7, 8);
        byte[] bytes = new byte[Frame.HEADER_BYTES];
        header.get(0, bytes);
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo(
                "02000000030000000400000005000000060000000000000007000000000000000800000000000000");
        assertThat(new long[] {Frame.type(header, 0), Frame.payload(header, 0), Frame.sequence(header, 0), Frame.key(header, 0),
                Frame.address(header, 0), Frame.first(header, 0), Frame.second(header, 0)}).containsExactly(2, 3, 4, 5, 6, 7, 8);
    }

    @Test
    void frameTypesAndLimitsKeepTheirValues() {
        assertThat(List.of(WorkRequests.READ, WorkRequests.WRITE, WorkRequests.WRITE_WITH_IMMEDIATE, WorkRequests.COMPARE_AND_SWAP,
                WorkRequests.FETCH_AND_ADD, WorkRequests.SEND, WorkRequests.SEND_WITH_INVALIDATE, Frame.GATHER))
                .containsExactly(1, 2, 3, 4, 5, 6, 7, 10);
        assertThat(List.of(Frame.ACKNOWLEDGE, Frame.DATA, Frame.PREVIOUS, Frame.REFUSE, Frame.NOT_READY, Frame.READY, Frame.GATHERED,
                Frame.PING, Frame.PONG, RingFile.PADDING)).containsExactly(16, 17, 18, 19, 20, 21, 22, 24, 25, 32);
        assertThat(List.of(Frame.SEGMENT_BYTES, Frame.GATHER_BYTES, Frame.GATHER_MAX)).containsExactly(65_536, 16, 16);
    }

    @Test
    void theRingFileKeepsItsLayout() {
        assertThat(List.of(RingFile.PROOF_AT, RingFile.COUNTERS_AT, RingFile.COUNTERS_STRIDE, RingFile.HEAD_AT, RingFile.SLEEPING_AT,
                RingFile.RINGS_AT, RingFile.RING_BYTES, RingFile.FRAME_ALIGNMENT))
                .containsExactly(8, 1024, 1024, 0, 128, 4096, 131_072, 64);
    }

    @Test
    void hellosKeepTheirBytes() throws IOException {
        assertRecorded(new Hello(Hello.REQUEST, Hello.TCP, 4, SOURCE, 7, 8, new byte[] {9}),
                "4c45415345484c4403000101040000000500000000000000070000000000000006000000080000002f1d040001000000686f737409");
        assertRecorded(new Hello(Hello.ATTACH, Hello.SHARED_MEMORY, 4, SOURCE, 7, 8, new byte[0]),
                "4c45415345484c4403000202040000000500000000000000070000000000000006000000080000002f1d040000000000686f7374");
    }

    @Test
    void answersKeepTheirBytes() throws IOException {
        assertRecorded(Answer.accepting(3, 4, Hello.TCP, new byte[] {5}),
                "4c45415345484c4403000001040000000300000000000000010000000000000005");
        assertRecorded(Answer.offering("ring"), "4c45415345484c4403007f00000000000000000000000000040000000000000072696e67");
        assertRecorded(Answer.refusing(RdmaError.INVALID_ARGUMENT, "x"),
                "4c45415345484c4403000100000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.INVALID_STATE, "x"),
                "4c45415345484c4403000200000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.OUT_OF_RESOURCES, "x"),
                "4c45415345484c4403000300000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.BUSY, "x"), "4c45415345484c4403000400000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.TIMEOUT, "x"), "4c45415345484c4403000500000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.REJECTED, "x"), "4c45415345484c4403000600000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.UNREACHABLE, "x"), "4c45415345484c4403000700000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.CLOSED, "x"), "4c45415345484c4403000800000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.PROTOCOL, "x"), "4c45415345484c4403000900000000000000000000000000010000000000000078");
        assertRecorded(Answer.refusing(RdmaError.UNSUPPORTED, "x"), "4c45415345484c4403000a00000000000000000000000000010000000000000078");
    }

    private static void assertRecorded(Hello hello, String hex) throws IOException {
        assertThat(HexFormat.of().formatHex(hello.encode())).isEqualTo(hex);
        try (SocketChannel channel = receiving(hex)) {
            assertThat(Hello.read(channel, NicClock.deadline(Duration.ofMinutes(1)))).usingRecursiveComparison().isEqualTo(hello);
        }
    }

    private static void assertRecorded(Answer answer, String hex) throws IOException {
        assertThat(HexFormat.of().formatHex(answer.encode())).isEqualTo(hex);
        try (SocketChannel channel = receiving(hex)) {
            assertThat(Answer.read(channel, NicClock.deadline(Duration.ofMinutes(1)))).usingRecursiveComparison().isEqualTo(answer);
        }
    }

    /// Returns a connection whose peer has sent these bytes.
    private static SocketChannel receiving(String hex) throws IOException {
        try (var server = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                var peer = SocketChannel.open(server.getLocalAddress())) {
            peer.write(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
            return server.accept();
        }
    }
}
