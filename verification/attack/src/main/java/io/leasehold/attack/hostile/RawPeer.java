package io.leasehold.attack.hostile;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.internal.NicClock;
import io.leasehold.rdma.internal.soft.Answer;
import io.leasehold.rdma.internal.soft.Frame;
import io.leasehold.rdma.internal.soft.Hello;
import io.leasehold.rdma.internal.soft.TcpOutput;
import io.leasehold.rdma.internal.soft.WorkRequests;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// A peer that speaks the fabric's protocol by itself and says what it is told to: any key, address and length, one request at a time.
/// For one thread.
final class RawPeer implements AutoCloseable {
    /// Who it says it is.
    private static final QueuePairAddress NOBODY = new QueuePairAddress(new EndpointAddress("soft", "nowhere", 0, 99), 5);

    private final SocketChannel channel;
    private final int number;
    private final Duration timeout;
    private int sequence;

    /// What can be asked.
    enum Verb {
        /// RDMA READ.
        READ(WorkRequests.READ),
        /// RDMA WRITE.
        WRITE(WorkRequests.WRITE),
        /// Atomic compare-and-swap.
        COMPARE_AND_SWAP(WorkRequests.COMPARE_AND_SWAP),
        /// Atomic fetch-and-add.
        FETCH_AND_ADD(WorkRequests.FETCH_AND_ADD);

        private final int type;

        Verb(int type) {
            this.type = type;
        }
    }

    private RawPeer(SocketChannel channel, int number, Duration timeout) {
        this.channel = channel;
        this.number = number;
        this.timeout = timeout;
    }

    /// Opens a connection and says nothing.
    static SocketChannel dial(EndpointAddress node) throws IOException {
        return SocketChannel.open(new InetSocketAddress(node.host(), node.port()));
    }

    /// Asks the listener for a queue pair.
    ///
    /// @return `null` if it is refused
    static @Nullable RawPeer connect(EndpointAddress node, byte[] privateData, Timeouts timeouts) throws IOException {
        int acceptMillis = Math.toIntExact(timeouts.accept().toMillis());
        return greet(node, new Hello(Hello.REQUEST, Hello.TCP, acceptMillis, NOBODY, 0, 0, privateData), timeouts.response());
    }

    /// Tries to become the peer of the queue pair with that number.
    ///
    /// @return `null` if it is refused
    static @Nullable RawPeer attach(EndpointAddress node, int number, Timeouts timeouts) throws IOException {
        return greet(node, new Hello(Hello.ATTACH, Hello.TCP, 1, NOBODY, node.device(), number, new byte[0]), timeouts.response());
    }

    private static @Nullable RawPeer greet(EndpointAddress node, Hello hello, Duration timeout) throws IOException {
        SocketChannel channel = dial(node);
        try {
            channel.write(ByteBuffer.wrap(hello.encode()));
            Answer answer = Answer.read(channel, NicClock.deadline(timeout));
            if (answer.refusal() == null) {
                return new RawPeer(channel, answer.number(), timeout);
            }
        } catch (EOFException e) {
            // Turned away without a word.
        }
        channel.close();
        return null;
    }

    /// The number of the queue pair at the other end.
    int number() {
        return number;
    }

    /// Asks for an access of `lengthBytes`, which may be any number, and waits for what becomes of it.
    ///
    /// @return whether it was carried out; if not, the connection is of no further use
    boolean access(Verb verb, long address, int key, long lengthBytes) throws IOException {
        int payload = verb == Verb.WRITE ? Math.clamp((int) lengthBytes, 0, Frame.SEGMENT_BYTES) : 0;
        ByteBuffer frame = TcpOutput.allocate(Frame.HEADER_BYTES + payload);
        Frame.put(frame, 0, verb.type, verb == Verb.WRITE ? (int) lengthBytes : 0, sequence++, key, address,
                verb == Verb.READ ? lengthBytes : 0, 0);
        try {
            while (frame.hasRemaining()) {
                channel.write(frame);
            }
            while (true) {
                ByteBuffer answer = Hello.readFully(channel, Frame.HEADER_BYTES, NicClock.deadline(timeout));
                Hello.readFully(channel, Frame.payload(answer, 0), NicClock.deadline(timeout));
                int type = Frame.type(answer, 0);
                if (type != Frame.PING && type != Frame.PONG) {
                    return type != Frame.REFUSE;
                }
            }
        } catch (java.net.SocketTimeoutException e) {
            throw e;
        } catch (IOException e) {
            // The other end has closed the connection.
            return false;
        }
    }

    /// Sends a thousand questions whether the other end is there, and reads no answer.
    void flood() throws IOException {
        ByteBuffer pings = TcpOutput.allocate(1000 * Frame.HEADER_BYTES);
        for (int at = 0; at < pings.capacity(); at += Frame.HEADER_BYTES) {
            Frame.put(pings, at, Frame.PING, 0, 0, 0, 0, 0, 0);
        }
        channel.configureBlocking(false);
        channel.write(pings);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
