package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.NativeServer;
import io.leasehold.benchmarks.process.Poll;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;

/// A Redis primary with two replicas, all of which sync their append-only file at each write.
public final class ReplicatedRedis {
    public static final String SETTINGS = "Redis with 2 replicas, appendfsync always, through Jedis: SET and WAIT 1 in one round trip";
    private static final int REPLICAS = 2;
    /// With the primary this is a majority, which is what the other subjects wait for.
    private static final int AWAITED_REPLICAS = 1;

    private ReplicatedRedis() {
    }

    /// Starts the servers, which `resources` takes charge of, and waits until the replicas are online.
    public static Connector start(Host host, Resources resources) throws IOException {
        int port = resources.add(start("redis-primary", host, List.of())).port();
        for (int i = 0; i < REPLICAS; i++) {
            resources.add(start("redis-replica-" + i, host, List.of("--replicaof", NativeServer.LOOPBACK, Integer.toString(port))));
        }
        try (Jedis primary = new Jedis(NativeServer.LOOPBACK, port)) {
            Poll.until("the replicas of Redis are online",
                    () -> primary.info("replication").lines().filter(line -> line.contains("state=online")).count() == REPLICAS);
        }
        return new JedisConnector(NativeServer.LOOPBACK, port, AWAITED_REPLICAS);
    }

    private static NativeServer start(String name, Host host, List<String> more) throws IOException {
        int port = Ports.unused();
        List<String> arguments = new ArrayList<>(List.of("--port", Integer.toString(port), "--bind", NativeServer.LOOPBACK,
                "--dir", Files.createDirectory(host.directory().resolve(name)).toString(), "--save", "", "--appendonly", "yes",
                "--appendfsync", "always", "--repl-diskless-sync-delay", "0", "--daemonize", "no", "--loglevel", "warning"));
        arguments.addAll(more);
        return NativeServer.start(name, "redis-server", host, port, arguments);
    }
}
