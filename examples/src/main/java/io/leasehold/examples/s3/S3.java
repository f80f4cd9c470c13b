package io.leasehold.examples.s3;

import com.google.common.collect.Comparators;
import com.google.common.net.InetAddresses;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.examples.s3.protocol.SignatureV4;
import io.leasehold.examples.s3.store.ObjectStore;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.text.ByteSize;
import io.leasehold.structures.Leasehold;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// A file store that speaks S3's protocol and keeps its objects in remote maps. A second server on the same nodes serves the same objects.
@Command(name = "s3", sortOptions = false, usageHelpWidth = 120,
        description = "Serves S3 from remote memory, to clients that sign with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
public final class S3 implements Callable<Integer> {
    private static final Duration RECLAIM_INTERVAL = Duration.ofMinutes(1);
    private static final String DEFAULT_MEMORY = "2g";

    @Option(names = "--port", paramLabel = "PORT", description = "The port to listen at, or 0 for a free one (9000).")
    private int port = 9000;
    @Option(names = "--host", paramLabel = "HOST", description = "The address to listen at (127.0.0.1).")
    private String host = "127.0.0.1";
    @Option(names = "--node", paramLabel = "ADDRESS", description = "The node that holds the store, or a cluster's nodes with commas.")
    private String nodes = "";
    @Option(names = "--memory", paramLabel = "SIZE", description = "The memory of the embedded node, without --node (2g).")
    private String memory = "";
    @Option(names = "--replicas", paramLabel = "N", description = "Keeps a new store on N of the durable nodes of --node.")
    private int replicas;
    @Option(names = "--store", paramLabel = "NAME", description = "The name that the store's maps begin with (s3).")
    private String name = "s3";
    @Option(names = "--abandon-after", paramLabel = "SECONDS",
            description = "Aborts a multipart upload that is idle so long (86400), but not within 5 minutes of a part.")
    private int abandonAfterSeconds = 86_400;
    @Option(names = "--until-stdin-closes", description = "Ends when the standard input does.")
    private boolean untilStdinCloses;
    @Option(names = "--help", usageHelp = true, description = "Shows this text.")
    @SuppressWarnings("UnusedVariable") // picocli reads it.
    private boolean help;

    private final Map<String, String> environment;
    private final CountDownLatch stop = new CountDownLatch(1);

    private S3(Map<String, String> environment) {
        this.environment = environment;
    }

    /// Serves until it is asked to end. Exits with 0 then, with 1 if something is in the way, and with 2 for a wrong command line.
    public static void main(String[] args) {
        S3 program = new S3(System.getenv());
        CountDownLatch done = new CountDownLatch(1);
        // A signal ends the JVM only when this hook has returned.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            program.stop.countDown();
            Uninterruptibles.awaitUninterruptibly(done);
        }, "s3-shutdown"));
        int status;
        try {
            status = new CommandLine(program).setExpandAtFiles(false).execute(args);
        } finally {
            done.countDown();
        }
        System.exit(status);
    }

    @Override
    public Integer call() {
        try {
            serve();
            return CommandLine.ExitCode.OK;
        } catch (IllegalArgumentException e) {
            System.err.println("s3: " + e.getMessage());
            return CommandLine.ExitCode.USAGE;
        } catch (IOException | UncheckedIOException | RdmaException | LeaseException e) {
            System.err.println("s3: " + e.getMessage());
            return CommandLine.ExitCode.SOFTWARE;
        }
    }

    private void serve() throws IOException {
        require(port >= 0 && port <= 65_535, "--port is from 0 to 65535");
        require(abandonAfterSeconds > 0, "--abandon-after is at least 1");
        require(!name.isEmpty(), "--store needs a name");
        require(replicas >= 0, "--replicas cannot be negative");
        require(replicas == 0 || !nodes.isEmpty(), "--replicas needs durable nodes; start them with --data, and name them with --node");
        require(memory.isEmpty() || nodes.isEmpty(), "--memory is for the embedded node, which --node replaces");
        SignatureV4 signatures = new SignatureV4(key("AWS_ACCESS_KEY_ID"), key("AWS_SECRET_ACCESS_KEY"), InstantSource.system());
        try (MemoryNode embedded = embeddedNode()) {
            String place = embedded == null ? nodes : embedded.address().toString();
            try (Leasehold client = Leasehold.connect(place); S3Server server = listen(client, signatures)) {
                System.out.println("s3: serving the store '" + name + "' of " + place + " at http://"
                        + InetAddresses.toUriString(server.address().getAddress()) + ":" + server.address().getPort());
                if (untilStdinCloses) {
                    Thread.ofPlatform().daemon().name("s3-stdin").start(this::stopAfterStdin);
                }
                Uninterruptibles.awaitUninterruptibly(stop);
            }
        }
    }

    private @Nullable MemoryNode embeddedNode() throws IOException {
        if (!nodes.isEmpty()) {
            return null;
        }
        int mebibytes = ByteSize.parseMebibytes("--memory", memory.isEmpty() ? DEFAULT_MEMORY : memory, 1 << 20, 32, 1 << 18);
        try {
            return MemoryNode.start(NodeOptions.ofMemory((long) mebibytes << 20));
        } catch (OutOfMemoryError e) {
            throw new IOException("the node cannot get " + mebibytes + " MiB; ask for less with --memory", e);
        }
    }

    private S3Server listen(Leasehold client, SignatureV4 signatures) throws IOException {
        Duration uploadTimeout = Duration.ofSeconds(abandonAfterSeconds);
        ObjectStore store = ObjectStore.open(client, name, replicas, uploadTimeout, InstantSource.system(), UUID::randomUUID);
        try {
            return S3Server.start(new InetSocketAddress(host, port), store, signatures, Comparators.min(RECLAIM_INTERVAL, uploadTimeout),
                    System::nanoTime, UUID::randomUUID);
        } catch (IOException e) {
            throw new IOException("cannot listen at " + host + ":" + port + ": " + e.getMessage() + "; see --host and --port", e);
        }
    }

    private String key(String variable) {
        String value = environment.getOrDefault(variable, "");
        require(!value.isEmpty(), "set " + variable + " to a key of your choice, which clients must then sign with");
        return value;
    }

    private void stopAfterStdin() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException _) {
            // A broken input has ended, too.
        }
        stop.countDown();
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
