package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.JavaServer;
import io.leasehold.benchmarks.workload.Server;
import io.leasehold.rdma.Link;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// A memory node in a process of its own, with all links.
public final class NodeServer implements Server {
    /// The launcher gives these to a node.
    static final List<String> LAUNCHER_OPTIONS = List.of("-XX:FreqInlineSize=60", "-XX:InlineSmallCode=500");

    private final JavaServer server;
    private final long megabytes;

    private NodeServer(JavaServer server, long megabytes) {
        this.server = server;
        this.megabytes = megabytes;
    }

    public static NodeServer start(Host host, long megabytes) throws IOException {
        return start("node", host, megabytes);
    }

    /// The one with this number in an unreplicated cluster.
    public static NodeServer startInCluster(Host host, long megabytes, int number) throws IOException {
        return start("node-of-cluster", host, megabytes, Integer.toString(number));
    }

    /// One whose sessions may hold so many leases that each block of a map can have one, and those of maps are an eighth of all.
    public static NodeServer startForBlocks(Host host, long megabytes) throws IOException {
        return start("node-for-blocks", host, megabytes);
    }

    /// One whose leases rest on memory regions.
    public static NodeServer startWithRegions(Host host, long megabytes) throws IOException {
        return start("node-with-regions", host, megabytes);
    }

    /// One that demands TLS and a client certificate.
    public static NodeServer startWithTls(Host host, long megabytes, TlsFiles files) throws IOException {
        return start("node-with-tls", host, megabytes, files.authority(), files.certificate(), files.key());
    }

    private static NodeServer start(String kind, Host host, long megabytes, String... more) throws IOException {
        List<String> arguments = Stream.concat(Stream.of(kind, Long.toString(megabytes)), Stream.of(more)).toList();
        List<String> options = new ArrayList<>(List.of("-Xmx512m", "-XX:MaxDirectMemorySize=" + (megabytes + 256) + "m"));
        if (kind.equals("node-of-cluster")) {
            options.addAll(LAUNCHER_OPTIONS);
        }
        return new NodeServer(JavaServer.start(kind, host, options, ServerMain.class, arguments), megabytes);
    }

    public String address() {
        return server.address();
    }

    /// The number of its process.
    public long pid() {
        return server.pid();
    }

    /// How clients reach it.
    public LeaseholdConnector connector(Link link, io.leasehold.structures.Protection protection, int cacheEntries) {
        return new LeaseholdConnector(address(), link, protection, cacheEntries);
    }

    @Override
    public String settings() {
        return "memory node of " + megabytes + " MiB, provider soft";
    }

    @Override
    public void close() {
        server.close();
    }
}
