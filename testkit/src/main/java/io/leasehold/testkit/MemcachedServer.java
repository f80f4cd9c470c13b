package io.leasehold.testkit;

import io.leasehold.rdma.MemcachedConf;
import io.leasehold.testsupport.Memcached;
import java.io.IOException;

/// A real memcached of a test, at a free port of the loopback address, which can be killed and started again there.
public final class MemcachedServer implements AutoCloseable {
    private final Memcached server;

    private MemcachedServer(Memcached server) {
        this.server = server;
    }

    /// Starts one, and waits until it answers.
    public static MemcachedServer start() throws IOException {
        return new MemcachedServer(Memcached.start("-m", "16"));
    }

    /// Where it is.
    public MemcachedConf conf() {
        return new MemcachedConf(server.host(), server.port());
    }

    /// As `kill -9` does.
    public void kill() {
        server.kill();
    }

    /// Starts it again, empty, at the same port.
    public void restart() throws IOException {
        server.restart();
    }

    @Override
    public void close() {
        kill();
    }
}
