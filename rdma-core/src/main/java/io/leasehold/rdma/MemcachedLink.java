package io.leasehold.rdma;

import io.leasehold.rdma.internal.shared.Threads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import net.spy.memcached.ConnectionFactoryBuilder;
import net.spy.memcached.ConnectionObserver;
import net.spy.memcached.FailureMode;
import net.spy.memcached.MemcachedClient;

/// The client of one memcached, which is replaced when the server's name moves to another address. Thread-safe.
///
/// Spymemcached reconnects only to the address that it was created with. So after a lost connection or a timeout, the next
/// request resolves the name again.
final class MemcachedLink implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(MemcachedLink.class.getName());

    private final MemcachedConf conf;
    private final Resolver resolver;
    private final long timeoutMillis;
    private volatile MemcachedClient client;
    private volatile boolean suspect;

    // Guarded by this.
    private InetAddress address;
    private CompletableFuture<?> resolution = CompletableFuture.completedFuture(true);
    private boolean closed;

    /// Finds the addresses of a host, as [InetAddress#getAllByName] does.
    interface Resolver {
        InetAddress[] resolve(String host) throws UnknownHostException;
    }

    MemcachedLink(MemcachedConf conf, InetAddress address, Duration timeout, Resolver resolver) throws IOException {
        this.conf = conf;
        this.address = address;
        this.resolver = resolver;
        // Saturates in nanoseconds, because spymemcached converts the value back without checking for overflow.
        timeoutMillis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(TimeUnit.NANOSECONDS.convert(timeout)));
        client = newClient(address);
    }

    /// The client for a request that must end by `deadline`.
    MemcachedClient client(Deadline deadline) throws InterruptedException {
        if (suspect) {
            try {
                // The request keeps half of its time, so that it can succeed while the name service is down.
                resolveInBackground().get(deadline.remainingNanos() / 2, TimeUnit.NANOSECONDS);
            } catch (ExecutionException | TimeoutException e) {
                LOG.log(System.Logger.Level.DEBUG, "memcached " + conf + " was not resolved again; its last address stays in use", e);
            }
        }
        return client;
    }

    /// Makes the next request check whether the server has moved.
    void markSuspect() {
        suspect = true;
    }

    /// A lookup has no timeout and ignores interrupts, so it gets a thread of its own; at most one is in flight.
    private synchronized CompletableFuture<?> resolveInBackground() {
        suspect = false;
        if (resolution.isDone()) {
            resolution = CompletableFuture.runAsync(this::resolve, Threads.daemon("leasehold-resolve")::start);
        }
        return resolution;
    }

    private void resolve() {
        try {
            follow(List.of(resolver.resolve(conf.host())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private synchronized void follow(List<InetAddress> addresses) throws IOException {
        // A name server may rotate its records, which must not scatter the processes of a cluster over several servers.
        if (closed || addresses.contains(address)) {
            return;
        }
        MemcachedClient previous = client;
        client = newClient(addresses.getFirst());
        LOG.log(System.Logger.Level.INFO, "memcached {0} has moved from {1} to {2}", conf, address.getHostAddress(),
                addresses.getFirst().getHostAddress());
        address = addresses.getFirst();
        previous.shutdown();
    }

    private MemcachedClient newClient(InetAddress server) throws IOException {
        ConnectionFactoryBuilder factory = new ConnectionFactoryBuilder()
                .setDaemon(true)
                // Requests wait for a server that may come back, until the caller's deadline.
                .setFailureMode(FailureMode.Retry)
                .setMaxReconnectDelay(1)
                .setOpTimeout(timeoutMillis)
                .setOpQueueMaxBlockTime(timeoutMillis)
                .setInitialObservers(List.of(new LossObserver()));
        return new MemcachedClient(factory.build(), List.of(new InetSocketAddress(server, conf.port())));
    }

    @Override
    public synchronized void close() {
        closed = true;
        client.shutdown();
    }

    private final class LossObserver implements ConnectionObserver {
        @Override
        public void connectionEstablished(SocketAddress server, int attempts) {
        }

        @Override
        public void connectionLost(SocketAddress server) {
            markSuspect();
        }
    }
}
