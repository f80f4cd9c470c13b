package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.internal.Lobby;
import io.leasehold.rdma.internal.shared.Pace;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.LongSupplier;

/// Watches the new connections of a port until they have sent their first bytes, so that a silent one takes no thread. Only the port's
/// thread uses it, apart from [#stop].
final class Arrivals {
    /// Accepting and closing a connection takes some 50 µs, and nothing tells beforehand that it will stay silent. A flood of such
    /// connections therefore waits in the kernel's backlog, and gets about a fifth of a core. Those that speak never count.
    static final long SILENT_INTERVAL_NANOS = 250_000;
    /// A connection keeps its place in a full lobby for so long, and newcomers wait in the backlog. Otherwise the clients that return
    /// together after a restart would push each other out. A flood at its pace needs this time to fill a port's lobby anyway.
    static final long GRACE_NANOS = 64_000_000;

    private static final long FULL_POLL_NANOS = 1_000_000;
    private static final System.Logger LOG = System.getLogger(Arrivals.class.getName());

    private final Selector selector;
    private final SelectionKey listening;
    private final Lobby lobby;
    private final int firstBytes;
    private final LongSupplier clock;
    private final Pace silent;
    /// The oldest comes first.
    private final SequencedSet<Arrival> waiting = new LinkedHashSet<>();

    /// A connection with its place in the lobby, which closes it to make room.
    final class Arrival implements Closeable {
        final SocketChannel channel;
        final ByteBuffer first = ByteBuffer.allocate(firstBytes).order(ByteOrder.LITTLE_ENDIAN);
        final long deadlineNanos;
        private final long arrivedNanos = clock.getAsLong();

        private Arrival(SocketChannel channel, long deadlineNanos) {
            this.channel = channel;
            this.deadlineNanos = deadlineNanos;
        }

        @Override
        public void close() {
            lobby.leave(this);
            if (waiting.remove(this)) {
                long _ = silent.next(clock.getAsLong(), Long.MAX_VALUE);
            }
            try {
                channel.close();
            } catch (IOException e) {
                LOG.log(System.Logger.Level.DEBUG, "closing a silent connection: {0}", e.toString());
            }
        }
    }

    /// @param freeSilent so many connections may end in silence at once without delaying others
    /// @param firstBytes how much to read of each connection; with 0 it only has to become readable
    Arrivals(ServerSocketChannel server, Lobby lobby, int freeSilent, int firstBytes, LongSupplier clock) throws IOException {
        this.lobby = lobby;
        this.firstBytes = firstBytes;
        this.clock = clock;
        silent = new Pace(SILENT_INTERVAL_NANOS, freeSilent, clock.getAsLong());
        server.configureBlocking(false);
        selector = Selector.open();
        listening = server.register(selector, SelectionKey.OP_ACCEPT);
    }

    boolean mayAccept() {
        return pauseNanos(clock.getAsLong()) == 0;
    }

    private long pauseNanos(long nowNanos) {
        boolean hasPlace = lobby.hasPlace(oldest -> nowNanos - ((Arrival) oldest).arrivedNanos >= GRACE_NANOS);
        return Math.max(silent.waitNanos(nowNanos), hasPlace ? 0 : FULL_POLL_NANOS);
    }

    /// Takes over a connection, unless the lobby has no place for it. Deadlines must not decrease.
    boolean tryAdd(SocketChannel channel, long deadlineNanos) {
        Arrival arrival = new Arrival(channel, deadlineNanos);
        if (!lobby.enter(arrival)) {
            return false;
        }
        waiting.add(arrival);
        try {
            channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, arrival);
        } catch (IOException _) {
            arrival.close();
        }
        return true;
    }

    /// Waits until there may be something to do, and returns the connections that have spoken. They block again, and the caller must
    /// free their places in the lobby.
    List<Arrival> await() throws IOException {
        long nowNanos = clock.getAsLong();
        long pauseNanos = pauseNanos(nowNanos);
        long timeoutNanos = pauseNanos > 0 || waiting.isEmpty() ? pauseNanos : Math.max(1, waiting.getFirst().deadlineNanos - nowNanos);
        listening.interestOps(pauseNanos > 0 ? 0 : SelectionKey.OP_ACCEPT);
        List<Arrival> spoken = new ArrayList<>();
        try {
            selector.select(key -> {
                if (key.attachment() instanceof Arrival arrival && hasSpoken(arrival, key)) {
                    spoken.add(arrival);
                }
            }, Math.ceilDiv(timeoutNanos, 1_000_000));
        } catch (IOException | RuntimeException e) {
            spoken.forEach(Arrival::close);
            throw e;
        }
        while (!waiting.isEmpty() && nowNanos - waiting.getFirst().deadlineNanos >= 0) {
            waiting.getFirst().close();
        }
        return spoken;
    }

    private boolean hasSpoken(Arrival arrival, SelectionKey key) {
        try {
            if (arrival.channel.read(arrival.first) < 0) {
                arrival.close();
            } else if (!arrival.first.hasRemaining()) {
                key.cancel();
                arrival.channel.configureBlocking(true);
                return waiting.remove(arrival);
            }
        } catch (IOException _) {
            arrival.close();
        }
        return false;
    }

    /// Makes [#await] fail, from any thread, and lets go of the listening socket.
    void stop() throws IOException {
        selector.close();
    }

    /// Closes the connections that have not spoken.
    void clear() {
        List.copyOf(waiting).forEach(Arrival::close);
    }
}
