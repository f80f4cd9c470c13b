package io.leasehold.examples.kvs;

import io.leasehold.examples.kvs.Statistics.Counter;
import io.leasehold.examples.kvs.protocol.Answers;
import io.leasehold.examples.kvs.protocol.CommandLine;
import io.leasehold.examples.kvs.protocol.Item;
import io.leasehold.examples.kvs.protocol.Room;
import io.leasehold.lease.Session;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Serves the items of a map to clients of memcached's text protocol, each on a virtual thread of its own.
///
/// Any number of servers can serve one map. Thread-safe.
final class KvsServer implements AutoCloseable {
    /// How many commands are carried out together at most: what the map posts with one doorbell.
    static final int TOGETHER_MAX = 64;
    private static final int BACKLOG = 1024;
    private static final Duration LOOK_PAUSE = Duration.ofMillis(100);
    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(10);

    private final Limits limits;
    private final LongSupplier nanos;
    private final InstantSource clock;
    private final Statistics statistics = new Statistics();
    private final ItemStore items;
    private final Room room;
    private final ServerSocket listener;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService timer;
    private final long startedNanos;
    private @Nullable ScheduledFuture<?> pendingFlush;
    private volatile boolean isClosed;

    /// What clients may use of a server.
    ///
    /// @param connections most connections at once
    /// @param idle how long one may stay open between requests
    /// @param request how long a request may take to arrive, to be carried out and its answer to be taken
    /// @param roomBytes how much heap values of all connections may take together
    record Limits(int connections, Duration idle, Duration request, long roomBytes) {
        /// Less than this would be too little for a single value.
        private static final long ROOM_BYTES_MIN = 4 << 20;

        /// Checks the ranges.
        Limits {
            if (connections < 1) {
                throw new IllegalArgumentException("connections " + connections + " is less than 1");
            }
            if (idle.compareTo(Duration.ofMillis(1)) < 0 || request.compareTo(Duration.ofMillis(1)) < 0) {
                throw new IllegalArgumentException("idle " + idle + " or request " + request + " is less than 1 ms");
            }
            if (roomBytes < ROOM_BYTES_MIN) {
                throw new IllegalArgumentException("room for " + roomBytes + " bytes of values is less than " + ROOM_BYTES_MIN
                        + "; give java a larger heap with -Xmx");
            }
        }

        /// 1,024 connections, 1 h idle, 30 s a request, a quarter of the heap.
        static Limits defaults() {
            return new Limits(1024, Duration.ofHours(1), Duration.ofSeconds(30), Runtime.getRuntime().maxMemory() / 4);
        }
    }

    private KvsServer(Session session, String map, ServerSocket listener, Limits limits, InstantSource clock, LongSupplier nanos) {
        this.limits = limits;
        this.nanos = nanos;
        this.clock = clock;
        this.listener = listener;
        items = ItemStore.open(session, map, clock, statistics);
        room = new Room(limits.roomBytes(), limits.request().dividedBy(2));
        startedNanos = nanos.getAsLong();
        timer = Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().name("kvs-timer").factory());
        timer.scheduleWithFixedDelay(this::closeOverdue, LOOK_PAUSE.toNanos(), LOOK_PAUSE.toNanos(), TimeUnit.NANOSECONDS);
    }

    /// Serves the map `map` of `session`, which stays the caller's, at `address`.
    ///
    /// @throws IOException if the address cannot be listened at
    static KvsServer start(Session session, String map, InetSocketAddress address, Limits limits, InstantSource clock,
            LongSupplier nanos) throws IOException {
        ServerSocket listener = new ServerSocket();
        try {
            listener.setReuseAddress(true);
            listener.bind(address, BACKLOG);
            KvsServer server = new KvsServer(session, map, listener, limits, clock, nanos);
            Thread.ofPlatform().daemon().name("kvs-accept").start(server::accept);
            return server;
        } catch (IOException | RuntimeException e) {
            listener.close();
            throw e;
        }
    }

    /// Where it listens.
    InetSocketAddress address() {
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    ItemStore items() {
        return items;
    }

    Statistics statistics() {
        return statistics;
    }

    Limits limits() {
        return limits;
    }

    Room room() {
        return room;
    }

    long nanoTime() {
        return nanos.getAsLong();
    }

    /// How many keys a connection retrieves together.
    int keysAtOnce() {
        return room.valuesAtOnce(Item.DATA_BYTES_MAX, TOGETHER_MAX);
    }

    private void accept() {
        while (!isClosed) {
            Socket socket;
            try {
                socket = listener.accept();
            } catch (IOException e) {
                if (!isClosed) {
                    // No descriptor is left, most often: one becomes free when a client goes.
                    System.err.println("kvs: a client could not be accepted: " + e.getMessage());
                    LockSupport.parkNanos(LOOK_PAUSE.toNanos());
                }
                continue;
            }
            try {
                serve(socket);
            } catch (IOException e) {
                // The client is gone already.
                close(socket);
            }
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // It is closed.
        }
    }

    private void serve(Socket socket) throws IOException {
        statistics.count(Counter.TOTAL_CONNECTIONS);
        if (connections.size() >= limits.connections()) {
            statistics.count(Counter.REJECTED_CONNECTIONS);
            // So short a line goes into the socket's buffer; nobody waits for this client.
            socket.getOutputStream().write((Answers.TOO_MANY_CONNECTIONS + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
            socket.close();
            return;
        }
        socket.setTcpNoDelay(true);
        Connection connection = new Connection(this, socket);
        connections.add(connection);
        Thread.ofVirtual().name("kvs-connection").start(connection);
        if (isClosed) {
            connection.close();
        }
    }

    /// How many clients there are.
    int connections() {
        return connections.size();
    }

    void ended(Connection connection) {
        connections.remove(connection);
    }

    private void closeOverdue() {
        long now = nanos.getAsLong();
        connections.forEach(connection -> connection.closeIfOverdue(now));
    }

    /// Carries out `flush_all`: what is there at the time `seconds` goes. As with expiries, more than 30 days are a Unix time.
    /// A later call replaces one that is pending.
    void flush(long seconds) {
        statistics.count(Counter.CMD_FLUSH);
        synchronized (timer) {
            if (pendingFlush != null) {
                pendingFlush.cancel(false);
                pendingFlush = null;
            }
            long delayMillis = items.expiresAt(seconds) - clock.millis();
            if (delayMillis > 0) {
                // On a thread of its own: it takes longer than the timer has time.
                pendingFlush = timer.schedule(() -> Thread.ofVirtual().name("kvs-flush").start(this::flushLate), delayMillis,
                        TimeUnit.MILLISECONDS);
                return;
            }
        }
        items.flush();
    }

    private void flushLate() {
        try {
            items.flush();
        } catch (RuntimeException e) {
            // Who asked for it has had its answer.
            System.err.println("kvs: flush_all failed: " + e.getMessage());
        }
    }

    /// What `stats` tells, in its order; one round trip.
    Map<String, String> values() {
        Map<String, String> values = new LinkedHashMap<>();
        values.put("pid", String.valueOf(ProcessHandle.current().pid()));
        values.put("uptime", String.valueOf(TimeUnit.NANOSECONDS.toSeconds(nanos.getAsLong() - startedNanos)));
        values.put("time", String.valueOf(clock.instant().getEpochSecond()));
        values.put("version", CommandLine.VERSION);
        values.put("pointer_size", "64");
        values.put("max_connections", String.valueOf(limits.connections()));
        values.put("curr_connections", String.valueOf(connections.size()));
        for (Counter counter : Counter.values()) {
            values.put(counter.protocolName(), String.valueOf(statistics.of(counter)));
        }
        values.put("curr_items", String.valueOf(items.size()));
        return values;
    }

    /// Closes all connections, and the map; the items stay.
    @Override
    public void close() {
        isClosed = true;
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            timer.shutdownNow();
            connections.forEach(Connection::close);
            long deadline = nanos.getAsLong() + CLOSE_PATIENCE.toNanos();
            while (!connections.isEmpty() && nanos.getAsLong() < deadline) {
                LockSupport.parkNanos(1_000_000);
            }
            items.close();
        }
    }
}
