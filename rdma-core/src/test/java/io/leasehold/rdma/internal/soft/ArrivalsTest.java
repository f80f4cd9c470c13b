package io.leasehold.rdma.internal.soft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.internal.Lobby;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The test is the port's thread, and its clock stands still.
@Timeout(60)
final class ArrivalsTest {
    private static final int FREE_SILENT = 3;
    private static final long DEADLINE_NANOS = 3_600_000_000_000L;

    private final ServerSocketChannel server;
    private final Arrivals arrivals;
    private long nowNanos;

    ArrivalsTest() throws IOException {
        server = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        arrivals = new Arrivals(server, new Lobby(2), FREE_SILENT, 2, () -> nowNanos);
    }

    @AfterEach
    void close() throws IOException {
        server.close();
        arrivals.stop();
        arrivals.clear();
    }

    private SocketChannel connect() throws IOException {
        SocketChannel client = SocketChannel.open(server.getLocalAddress());
        SocketChannel accepted = server.accept();
        while (accepted == null) {
            assertThat(arrivals.await()).isEmpty();
            accepted = server.accept();
        }
        assertThat(arrivals.tryAdd(accepted, DEADLINE_NANOS)).isTrue();
        return client;
    }

    @Test
    void connectionsThatSpeakAreNeverPaced_alsoIfTheirBytesComeInPieces() throws IOException {
        for (int i = 0; i < 10 * FREE_SILENT; i++) {
            try (SocketChannel client = connect()) {
                client.write(ByteBuffer.wrap(new byte[] {1}));
                assertThat(arrivals.await()).isEmpty();
                client.write(ByteBuffer.wrap(new byte[] {2, 3}));
                List<Arrivals.Arrival> spoken = arrivals.await();
                assertThat(spoken).singleElement().satisfies(one -> assertThat(one.first.getShort(0)).isEqualTo((short) 0x0201));
                assertThat(spoken.getFirst().channel.socket().getInputStream().read()).isEqualTo(3);
                spoken.getFirst().close();
            }
            assertThat(arrivals.mayAccept()).isTrue();
        }
    }

    @Test
    void connectionsThatEndInSilenceArePaced() throws IOException {
        for (int i = 0; i <= FREE_SILENT; i++) {
            assertThat(arrivals.mayAccept()).isTrue();
            connect().close();
            assertThat(arrivals.await()).isEmpty();
        }
        assertThat(arrivals.mayAccept()).isFalse();
        nowNanos += Arrivals.SILENT_INTERVAL_NANOS;
        assertThat(arrivals.mayAccept()).isTrue();
    }

    @Test
    void aSilentConnectionIsClosedForANewcomerAfterAGrace_orAtItsDeadline() throws IOException {
        try (SocketChannel first = connect(); SocketChannel second = connect()) {
            assertThat(arrivals.mayAccept()).isFalse();
            nowNanos += Arrivals.GRACE_NANOS;
            assertThat(arrivals.mayAccept()).isTrue();
            connect().close();
            assertThat(first.read(ByteBuffer.allocate(1))).isNegative();
            nowNanos = DEADLINE_NANOS;
            assertThat(arrivals.await()).isEmpty();
            assertThat(second.read(ByteBuffer.allocate(1))).isNegative();
        }
    }
}
