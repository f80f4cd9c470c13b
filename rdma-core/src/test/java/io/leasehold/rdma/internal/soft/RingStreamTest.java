package io.leasehold.rdma.internal.soft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.Hostility;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
@EnabledOnOs(value = OS.LINUX, disabledReason = "the shared-memory link needs Linux")
final class RingStreamTest {
    private RingFile senderFile;
    private RingStream sender;
    private RingStream receiver;

    @BeforeEach
    void connect(@TempDir Path directory) throws IOException {
        Mischief none = new Mischief(new Hostility(0, 0, 0, 0, 0, 0), 0, Mischief.OF_REQUESTS);
        try (ServerSocketChannel port = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            senderFile = RingFile.create(directory.resolve("rings"), 1, 2);
            sender = new RingStream(SocketChannel.open(port.getLocalAddress()), senderFile, none);
            receiver = new RingStream(port.accept(), RingFile.open(directory.resolve("rings")), none);
            senderFile.unlink();
        }
    }

    @AfterEach
    void close() throws IOException {
        sender.close();
        receiver.close();
    }

    private static void awaitSignal(RingStream stream) throws IOException {
        try (Selector selector = Selector.open()) {
            stream.channel().register(selector, SelectionKey.OP_READ);
            assertThat(selector.select()).isEqualTo(1);
        }
        stream.endWait();
    }

    @Test
    void bytesArriveInOrder_inPiecesOfAnyLength() throws IOException {
        Random random = new Random(1);
        byte[] bytes = new byte[10 * RingFile.RING_BYTES];
        random.nextBytes(bytes);
        ByteBuffer from = ByteBuffer.wrap(bytes);
        ByteBuffer into = ByteBuffer.allocate(bytes.length);
        while (into.position() < bytes.length) {
            sender.write(from.limit(Math.min(bytes.length, from.position() + random.nextInt(100_000))));
            receiver.read(into.limit(Math.min(bytes.length, into.position() + random.nextInt(60_000))));
        }
        assertThat(into.array()).isEqualTo(bytes);
    }

    @Test
    void anEndThatWaitsIsWokenForBytes_andForRoom() throws IOException {
        assertThat(receiver.prepareWait(true, false)).isEqualTo(SelectionKey.OP_READ);
        assertThat(sender.write(ByteBuffer.allocate(RingFile.RING_BYTES + 1))).isEqualTo(RingFile.RING_BYTES);
        awaitSignal(receiver);
        assertThat(receiver.prepareWait(true, false)).isZero();

        assertThat(sender.prepareWait(false, true)).isEqualTo(SelectionKey.OP_READ);
        receiver.read(ByteBuffer.allocate(1));
        awaitSignal(sender);
        assertThat(sender.prepareWait(false, true)).isZero();
    }

    @Test
    void anEndNoticesThatTheOtherHasGone() throws IOException {
        sender.channel().close();
        assertThatThrownBy(() -> awaitSignal(receiver)).isInstanceOf(EOFException.class);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, RingFile.RING_BYTES + 1, Long.MIN_VALUE, Long.MAX_VALUE})
    void aForgedCounterIsRefused(long forged) {
        NativeMemory.putLongRelease(senderFile.counters(true) + RingStream.TAIL_AT, forged);
        NativeMemory.putLongRelease(senderFile.counters(false) + RingFile.HEAD_AT, -forged);
        assertThatThrownBy(() -> receiver.read(ByteBuffer.allocate(1))).isInstanceOf(ProtocolViolation.class);
        assertThatThrownBy(() -> receiver.write(ByteBuffer.allocate(RingFile.RING_BYTES + 1))).isInstanceOf(ProtocolViolation.class);
    }
}
