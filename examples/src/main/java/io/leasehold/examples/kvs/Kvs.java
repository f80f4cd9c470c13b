package io.leasehold.examples.kvs;

import io.leasehold.examples.MemoryLink;
import io.leasehold.examples.cli.Arguments;
import io.leasehold.examples.cli.Between;
import io.leasehold.examples.kvs.KvsServer.Limits;
import io.leasehold.examples.kvs.protocol.RequestReader;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.RendezvousException;
import io.leasehold.rdma.text.ByteSize;
import io.leasehold.rdma.text.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// A key-value server that speaks memcached's text protocol and keeps its items in a map in remote memory: any memcached client
/// talks to it, and a second server on the same map serves the same items.
///
/// Where to look: [ItemStore] carries out the commands on the map and is what to copy; [Connection] puts together what came
/// together; [RequestReader] is the protocol.
public final class Kvs {
    private Kvs() {
    }

    /// What the user asked for.
    ///
    /// @param node the address of the node to use; empty for a cluster, or to start one
    /// @param conf the file that leads to the nodes of the cluster; empty for a node
    record Options(String host, int port, String node, String conf, int mebibytes, String map, Limits limits, boolean untilStdinCloses) {
    }

    @Command(name = "kvs", description = "Serves memcached's text protocol from a map in remote memory.")
    static final class Flags {
        @Option(names = "--port", paramLabel = "PORT", description = "the port to listen on, 0 for any free one (default: 11211)")
        @Between(min = 0, max = 65_535)
        private int port = -1;

        @Option(names = "--host", paramLabel = "HOST", description = "the host or host:port to listen on (default: 127.0.0.1)")
        private String host = "127.0.0.1";

        @Option(names = "--node", paramLabel = "ADDRESS", description = "uses a running node, such as the one that another server printed")
        private String node = "";

        @Option(names = "--conf", paramLabel = "FILE", description = "uses all nodes of a cluster.conf or a memcached.conf")
        private String conf = "";

        @Option(names = "--memory", paramLabel = "SIZE",
                description = "memory of the node that it starts without --node or --conf, 16m to 256g; MiB without a unit (default: 512)")
        private String memory = "512";

        @Option(names = "--map", paramLabel = "NAME", description = "the name of the map (default: kvs)")
        private String map = "kvs";

        @Option(names = "--connections", paramLabel = "N", description = "the most clients at once, 1 to 65536 (default: 1024)")
        @Between(max = 1 << 16)
        private int connections = Limits.defaults().connections();

        @Option(names = "--idle", paramLabel = "SECONDS",
                description = "closes a connection that is idle for this long, 1 to 31536000 (default: 3600)")
        @Between(max = 31_536_000)
        private int idleSeconds = (int) Limits.defaults().idle().toSeconds();

        @Option(names = "--request", paramLabel = "SECONDS",
                description = "closes a connection whose request or response takes longer, 1 to 3600 (default: 30)")
        @Between(max = 3_600)
        private int requestSeconds = (int) Limits.defaults().request().toSeconds();

        @Option(names = "--until-stdin-closes", description = "exits when the standard input closes")
        private boolean untilStdinCloses;

        /// @throws IllegalArgumentException saying what is wrong with the command line
        Options options() {
            int mebibytes = ByteSize.parseMebibytes("--memory", memory, 1 << 20, 16, 1 << 18);
            if (!node.isEmpty() && !conf.isEmpty()) {
                throw new IllegalArgumentException("--node and --conf both say where the node is; leave one out");
            }
            HostPort address = port < 0 ? HostPort.parse(host) : HostPort.parse(host).withPort(port);
            return new Options(address.host(), address.port().orElse(11211), node, conf, mebibytes, map,
                    new Limits(connections, Duration.ofSeconds(idleSeconds), Duration.ofSeconds(requestSeconds),
                            Limits.defaults().roomBytes()), untilStdinCloses);
        }
    }

    /// Serves until it is asked to end. Exits with 0 then, with 1 if something is in the way, with 2 if the command line is wrong.
    public static void main(String[] args) {
        CountDownLatch asked = new CountDownLatch(1);
        CountDownLatch done = new CountDownLatch(1);
        // A signal ends the JVM only when this has returned.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            asked.countDown();
            await(done);
        }, "kvs-shutdown"));
        int status = 1;
        try {
            status = run(args, asked);
        } finally {
            done.countDown();
        }
        System.exit(status);
    }

    private static int run(String[] args, CountDownLatch asked) {
        try {
            Flags flags = new Flags();
            if (Arguments.parse(flags, List.of(args), System.out)) {
                serve(flags.options(), asked);
            }
            return 0;
        } catch (IllegalArgumentException e) {
            System.err.println("kvs: " + e.getMessage());
            System.err.println(Arguments.hint(new Flags()));
            return 2;
        } catch (IOException | UncheckedIOException | RdmaException | RendezvousException | LeaseException e) {
            System.err.println("kvs: " + e.getMessage());
            return 1;
        }
    }

    private static void serve(Options options, CountDownLatch asked) throws IOException {
        try (MemoryNode node = ownNode(options);
                MemoryLink memory = MemoryLink.open(node == null ? options.node() : node.address().toString(), options.conf(), "",
                        SessionOptions.defaults());
                KvsServer server = start(memory.session(), options)) {
            String place = node != null ? "the node at " + node.address()
                    : options.conf().isEmpty() ? "the node at " + options.node() : "the cluster that " + options.conf() + " leads to";
            System.out.println("kvs: serving the map '" + options.map() + "' of " + place + " to clients at "
                    + server.address().getAddress().getHostAddress() + ":" + server.address().getPort());
            System.out.flush();
            awaitEnd(options.untilStdinCloses(), asked);
        }
    }

    private static KvsServer start(Session session, Options options) throws IOException {
        InetSocketAddress address = new InetSocketAddress(options.host(), options.port());
        try {
            return KvsServer.start(session, options.map(), address, options.limits(), InstantSource.system(), System::nanoTime);
        } catch (IOException e) {
            throw new IOException("cannot listen at " + options.host() + ":" + options.port() + ": " + e.getMessage()
                    + "; choose others with --host and --port", e);
        }
    }

    private static @Nullable MemoryNode ownNode(Options options) {
        if (!options.node().isEmpty() || !options.conf().isEmpty()) {
            return null;
        }
        NodeOptions node = NodeOptions.ofMemory((long) options.mebibytes() << 20);
        // At an address, so that other servers find it too.
        return MemoryNode.start(node.withDevice(node.device().withAddress("127.0.0.1", 0)));
    }

    /// Returns when `asked` is counted down, or standard input ends if that is to end the server.
    private static void awaitEnd(boolean untilStdinCloses, CountDownLatch asked) {
        if (untilStdinCloses) {
            Thread.ofPlatform().daemon().name("kvs-stdin").start(() -> {
                try {
                    while (System.in.read() >= 0) {
                        // What is said is of no interest, only that it ends.
                    }
                } catch (IOException e) {
                    // It ends so, too.
                }
                asked.countDown();
            });
        }
        await(asked);
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
