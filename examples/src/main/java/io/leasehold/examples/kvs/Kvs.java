package io.leasehold.examples.kvs;

import io.leasehold.examples.MemoryLink;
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
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/// A key-value server that speaks memcached's text protocol and keeps its items in a map in remote memory: any memcached client
/// talks to it, and a second server on the same map serves the same items.
///
/// Where to look: [ItemStore] carries out the commands on the map and is what to copy; [Connection] puts together what came
/// together; [RequestReader] is the protocol.
public final class Kvs {
    private static final String USAGE = """
            Usage: kvs [OPTION...]

              --port PORT       port to listen at, 0 for any free one (11211)
              --host HOST       host or host:port to listen at (127.0.0.1)
              --node ADDRESS    keeps the items in the memory of this node, as another server printed it
              --conf FILE       keeps them in the memory of all nodes of a cluster.conf or a memcached.conf
              --memory SIZE     memory of a node of its own, without --node and --conf, 16m to 256g; MiB without a unit (512)
              --map NAME        the name of the map (kvs)
              --connections N   most clients at once, 1 to 65536 (1024)
              --idle SECONDS    closes connections that ask nothing for so long, 1 to 31536000 (3600)
              --request SECONDS closes connections whose request takes longer, to arrive or to be answered, 1 to 3600 (30)
              --until-stdin-closes
                                ends when the standard input does
            """;

    private Kvs() {
    }

    /// What the user asked for.
    ///
    /// @param node the address of the node to use; empty for a cluster, or to start one
    /// @param conf the file that leads to the nodes of the cluster; empty for a node
    record Options(String host, int port, String node, String conf, int mebibytes, String map, Limits limits, boolean untilStdinCloses) {
        /// Reads the command line.
        ///
        /// @throws IllegalArgumentException saying what is wrong with it
        static Options parse(String[] args) {
            String host = "127.0.0.1";
            int port = -1;
            String node = "";
            String conf = "";
            int mebibytes = 512;
            String map = "kvs";
            Limits limits = Limits.defaults();
            int connections = limits.connections();
            long idle = limits.idle().toSeconds();
            long request = limits.request().toSeconds();
            boolean untilStdinCloses = false;
            for (int i = 0; i < args.length; i++) {
                switch (args[i]) {
                    case "--host" -> host = text(args, i++, "an address to listen at");
                    case "--port" -> port = number(args, i++, 0, 65_535);
                    case "--node" -> node = text(args, i++, "the address that the node printed");
                    case "--conf" -> conf = text(args, i++, "a cluster.conf or a memcached.conf");
                    case "--memory" -> mebibytes = ByteSize.parseMebibytes("--memory", text(args, i++, "a size"), 1 << 20, 16, 1 << 18);
                    case "--map" -> map = text(args, i++, "the name of a map");
                    case "--connections" -> connections = number(args, i++, 1, 1 << 16);
                    case "--idle" -> idle = number(args, i++, 1, 31_536_000);
                    case "--request" -> request = number(args, i++, 1, 3_600);
                    case "--until-stdin-closes" -> untilStdinCloses = true;
                    default -> throw new IllegalArgumentException("unknown argument '" + args[i] + "'");
                }
            }
            if (!node.isEmpty() && !conf.isEmpty()) {
                throw new IllegalArgumentException("--node and --conf both say where the node is; leave one out");
            }
            HostPort address = port < 0 ? HostPort.parse(host) : HostPort.parse(host).withPort(port);
            return new Options(address.host(), address.port().orElse(11211), node, conf, mebibytes, map,
                    new Limits(connections, Duration.ofSeconds(idle), Duration.ofSeconds(request), limits.roomBytes()), untilStdinCloses);
        }

        private static String text(String[] args, int option, String what) {
            if (option + 1 >= args.length || args[option + 1].isBlank()) {
                throw new IllegalArgumentException(args[option] + " needs " + what);
            }
            return args[option + 1];
        }

        private static int number(String[] args, int option, int least, int most) {
            String value = option + 1 < args.length ? args[option + 1] : "";
            if (!value.matches("\\d{1,9}") || Integer.parseInt(value) < least || Integer.parseInt(value) > most) {
                throw new IllegalArgumentException(args[option] + " '" + value + "' is no number from " + least + " to " + most);
            }
            return Integer.parseInt(value);
        }
    }

    /// Serves until it is asked to end. Exits with 0 then, with 1 if something is in the way, with 2 if the command line is wrong.
    public static void main(String[] args) {
        if (args.length > 0 && args[0].equals("--help")) {
            System.out.print(USAGE);
            return;
        }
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
            serve(Options.parse(args), asked);
            return 0;
        } catch (IllegalArgumentException e) {
            System.err.println("kvs: " + e.getMessage());
            System.err.print(USAGE);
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
