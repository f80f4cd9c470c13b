package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.NativeServer;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;

/// A Redis server that keeps nothing on disk.
public final class RedisServer implements Server {
    private final NativeServer server;
    private final Path socket;

    private RedisServer(NativeServer server, Path socket) {
        this.server = server;
        this.socket = socket;
    }

    public static RedisServer start(Host host) throws IOException {
        return start(host, List.of("--port"));
    }

    /// One that demands TLS and a client certificate.
    public static RedisServer startWithTls(Host host, TlsFiles files) throws IOException {
        return start(host, List.of("--port", "0", "--tls-ca-cert-file", files.authority(), "--tls-cert-file", files.certificate(),
                "--tls-key-file", files.key(), "--tls-port"));
    }

    private static RedisServer start(Host host, List<String> beforePort) throws IOException {
        Path socket = host.directory().resolve("redis.sock");
        return new RedisServer(NativeServer.start("redis-server", host, port -> Stream.concat(beforePort.stream(), Stream.of("" + port,
                "--bind", NativeServer.LOOPBACK, "--unixsocket", socket.toString(), "--dir", host.directory().toString(),
                "--save", "", "--appendonly", "no", "--daemonize", "no", "--loglevel", "warning")).toList()), socket);
    }

    /// Where it listens, as `host:port`.
    public String address() {
        return NativeServer.LOOPBACK + ":" + server.port();
    }

    public long pid() {
        return server.pid();
    }

    public Connector jedis() {
        return new JedisConnector(NativeServer.LOOPBACK, server.port(), 0);
    }

    /// Jedis as an application uses it.
    ///
    /// @param port its own, or that of a relay before it
    public static Connector jedisPool(int port, @Nullable TlsFiles tls) {
        return new JedisConnector(NativeServer.LOOPBACK, port, 0, true, tls);
    }

    /// @param isShared whether all threads share a connection, as in an application
    public Connector lettuce(boolean isShared) {
        return new LettuceConnector("redis://" + address(), isShared);
    }

    public Connector redisson() {
        return new RedissonConnector(address());
    }

    Connector lettuceOverUnixSocket() {
        return new LettuceConnector("redis-socket://" + socket, false);
    }

    /// What Redis reports as `used_memory`.
    public long usedBytes() {
        String field = "used_memory:";
        try (Jedis jedis = new Jedis(NativeServer.LOOPBACK, server.port())) {
            return jedis.info("memory").lines().filter(line -> line.startsWith(field))
                    .mapToLong(line -> Long.parseLong(line.substring(field.length()))).findFirst().orElseThrow();
        }
    }

    @Override
    public String settings() {
        return server.settings();
    }

    @Override
    public void close() {
        server.close();
    }
}
