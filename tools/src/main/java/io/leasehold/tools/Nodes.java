package io.leasehold.tools;

import com.google.common.base.Preconditions;
import com.google.common.collect.Comparators;
import io.leasehold.lease.Cluster;
import io.leasehold.lease.Discovery;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.Rendezvous;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.Leasehold;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Which nodes to watch, as options of a command.
final class Nodes {
    private static final Duration RENDEZVOUS_TIMEOUT = Duration.ofSeconds(5);
    private static final int NODES_MAX = 1024;

    @Option(names = "--node", paramLabel = "ADDRESS", split = ",",
            description = "host:port, or the address that a node printed; may be a list, or given several times")
    private List<String> addresses = new ArrayList<>();

    @Option(names = "--conf", paramLabel = "FILE",
            description = "the nodes that a cluster.conf lists, or that registered with the memcached of a memcached.conf")
    private @Nullable Path conf;

    @Option(names = "--cluster", paramLabel = "ID", description = "name of the cluster there (default: ${DEFAULT-VALUE})",
            defaultValue = "leasehold")
    private String cluster = "";

    @Option(names = "--numbers", paramLabel = "N",
            description = "looks there for nodes with numbers below N, up to " + NODES_MAX + " (default: ${DEFAULT-VALUE})",
            defaultValue = "64")
    private int numbers;

    @Option(names = "--device", paramLabel = "DEVICE",
            description = "soft, verbs or verbs:NAME, to connect through (default: what the node has)", defaultValue = "")
    private String device = "";

    @Option(names = "--timeout", paramLabel = "SECONDS",
            description = "how long a node may take to answer, 1 to 600 (default: ${DEFAULT-VALUE})", defaultValue = "3")
    private int timeoutSeconds;

    @Mixin
    private final Credentials credentials = new Credentials();

    /// A client, and the cluster that it must not outlive.
    record Connection(Leasehold client, @Nullable Cluster cluster) implements AutoCloseable {
        @Override
        public void close() {
            try (cluster; Session _ = client.session()) {
                client.close();
            }
        }
    }

    /// Connects to the one node, or to the cluster of several or of a file.
    Connection connect() {
        check();
        Preconditions.checkArgument(conf == null || addresses.isEmpty(), "give either --conf or --node");
        Duration timeout = Duration.ofSeconds(timeoutSeconds);
        Cluster found = conf == null ? null : Discovery.read(conf).open(cluster, RENDEZVOUS_TIMEOUT);
        try {
            String provider = found == null ? EndpointAddress.parse(addresses.getFirst()).provider()
                    : found.members().stream().map(member -> member.address().provider()).findFirst().orElse("soft");
            Tls tls = credentials.tls();
            SessionOptions options = credentials.options(tls, "").withDevice(DeviceOptions.parse(device.isEmpty() ? provider : device))
                    .withSpareQueuePairs(1);
            SessionOptions timed = options.withTimeouts(timeout, Comparators.max(timeout, options.requestTimeout()));
            Cluster nodes = found != null ? found : Cluster.parse(String.join(",", addresses), timed);
            // A session fails at once where no node listens, whereas a client's builder would wait for one.
            return new Connection(Leasehold.through(found == null && nodes.members().size() == 1
                    ? Session.connect(nodes.member(0).address(), timed, tls) : Session.connect(nodes, timed, tls)), found);
        } catch (RuntimeException e) {
            try (found) {
                throw e;
            }
        }
    }

    /// Connects to none of them yet.
    ///
    /// @throws IllegalArgumentException if there is none, or the options contradict each other
    /// @throws io.leasehold.rdma.RendezvousException if the memcached does not answer
    Watch open() {
        check();
        List<String> all = new ArrayList<>(addresses);
        if (conf != null) {
            Path file = conf;
            Discovery discovery = Discovery.read(file);
            discovery.listedNodes().forEach(node -> all.add(node.toString()));
            discovery.memcached().ifPresent(memcached -> all.addAll(registered(memcached, file)));
        }
        Tls tls = credentials.tls();
        return new Watch(all, device, Duration.ofSeconds(timeoutSeconds), credentials.options(tls, "leasehold watch"), tls);
    }

    private void check() {
        if (timeoutSeconds < 1 || timeoutSeconds > 600) {
            throw new IllegalArgumentException("--timeout " + timeoutSeconds + " is no number from 1 to 600");
        }
        if (numbers < 1 || numbers > NODES_MAX) {
            throw new IllegalArgumentException("--numbers " + numbers + " is no number from 1 to " + NODES_MAX);
        }
        if (conf == null && addresses.isEmpty()) {
            throw new IllegalArgumentException("say which nodes: --conf FILE for those of a cluster, or --node ADDRESS");
        }
    }

    private List<String> registered(MemcachedConf memcached, Path file) {
        List<String> found = new ArrayList<>();
        try (Rendezvous rendezvous = Rendezvous.memcached(memcached, cluster, RENDEZVOUS_TIMEOUT)) {
            for (int number = 0; number < numbers; number++) {
                byte[] address = rendezvous.lookup("node/" + number);
                if (address != null) {
                    found.add(new String(address, StandardCharsets.UTF_8));
                }
            }
        }
        if (found.isEmpty()) {
            throw new IllegalStateException("no node below number " + numbers + " of the cluster '" + cluster
                    + "' is registered in the memcached at " + memcached + "; start one with bin/leasehold node --conf " + file);
        }
        return found;
    }
}
