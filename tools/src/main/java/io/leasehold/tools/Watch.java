package io.leasehold.tools;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeReport;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Nodes that are watched, each by a session that is made when it is needed, and made anew when it broke. For one thread.
final class Watch implements AutoCloseable {
    private static final NodeReport.Activity NONE = new NodeReport.Activity(0, 0, 0, 0, 0, 0, 0, 0, 0);
    private static final int CONNECT_ROUND_TRIPS = 16;
    /// A connection breaks when its node is silent for this part of the request timeout.
    private static final int SILENCES_PER_REQUEST = 4;

    private final List<One> nodes;

    /// What a look at a node has shown: a report, or why there is none.
    ///
    /// @param address of the node
    /// @param report what the node tells; `null` if it did not answer
    /// @param failure why it did not; empty if it did
    /// @param probes how many leases this process was granted there for trying, and has relinquished, for this look
    /// @param latencies how long operations took that this process has tried there
    record Look(String address, @Nullable NodeReport report, String failure, int probes, List<Latency> latencies) {
        /// What a node has done since another look, without what this process had it do in between. A node that was started since
        /// has begun at zero.
        NodeReport.Activity activitySince(Look before) {
            NodeReport now = Objects.requireNonNull(report);
            NodeReport.Activity done = now.activity();
            NodeReport then = before.report;
            NodeReport.Activity from = then != null && then.epoch() == now.epoch() ? then.activity() : NONE;
            // The report may be of a moment before the last of them.
            return new NodeReport.Activity(done.sessionsBegun() - from.sessionsBegun(),
                    done.sessionsSilent() - from.sessionsSilent(), Math.max(0, done.grants() - from.grants() - probes),
                    done.extensions() - from.extensions(), done.expiries() - from.expiries(),
                    Math.max(0, done.ends() - from.ends() - probes), done.conflicts() - from.conflicts(),
                    done.refusals() - from.refusals(), done.recoveries() - from.recoveries());
        }
    }

    private static final class One {
        private final String address;
        private final SessionOptions options;
        private final Tls tls;
        private @Nullable Session session;
        private @Nullable Probe probe;

        private One(String address, SessionOptions options, Tls tls) {
            this.tls = tls;
            this.address = address;
            this.options = options;
        }

        private Look look(int probes) {
            try {
                Session open = session;
                if (open == null) {
                    open = connect();
                    session = open;
                    probe = null;
                }
                List<Latency> latencies = List.of();
                if (probes > 0) {
                    Probe own = probe == null ? new Probe(open) : probe;
                    probe = own;
                    latencies = own.sample(probes);
                }
                return new Look(address, open.report(), "", probes, latencies);
            } catch (LeaseException | RdmaException | IllegalStateException e) {
                leave();
                return new Look(address, null, e.getClass().getSimpleName() + ": " + e.getMessage(), 0, List.of());
            }
        }

        /// A silent node costs one timeout. One that responds gets as much for each of the round trips that make a session.
        private Session connect() {
            EndpointAddress node = EndpointAddress.parse(address, options.device().provider());
            try {
                return Session.connect(node, options, tls);
            } catch (NodeUnavailableException e) {
                // Only a node that has accepted the connection can fail otherwise than in the transport.
                if (e.getCause() instanceof RdmaException) {
                    throw e;
                }
                return Session.connect(node, options.withTimeouts(options.connectTimeout().multipliedBy(CONNECT_ROUND_TRIPS),
                        options.requestTimeout().multipliedBy(SILENCES_PER_REQUEST)), tls);
            }
        }

        private void leave() {
            Session open = session;
            session = null;
            if (open != null) {
                open.close();
            }
        }
    }

    /// @throws IllegalArgumentException if one of `addresses` is none, or `device` is no device
    Watch(List<String> addresses, String device, Duration timeout, SessionOptions usual, Tls tls) {
        List<One> all = new ArrayList<>();
        for (String address : addresses) {
            String provider = EndpointAddress.parse(address).provider();
            DeviceOptions options = DeviceOptions.parse(device.isEmpty() ? provider : device);
            // A watcher has one operation on the way at a time.
            all.add(new One(address, usual.withDevice(options).withSpareQueuePairs(1).withTimeouts(timeout, timeout), tls));
        }
        nodes = List.copyOf(all);
    }

    /// Looks at all of them at the same time; a node that does not answer takes the others no longer than the timeout.
    ///
    /// @param probes how often to try each kind of operation, 0 for not at all
    List<Look> look(int probes) throws InterruptedException {
        try (ExecutorService threads = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory())) {
            List<Future<Look>> looks = threads.invokeAll(nodes.stream()
                    .<Callable<Look>>map(node -> () -> node.look(probes)).toList());
            return looks.stream().map(Future::resultNow).toList();
        }
    }

    /// The cluster of each durable node that answered the last look, by the node's address. They serve until this watch is closed.
    Map<String, Members> durable() {
        Map<String, Members> found = new LinkedHashMap<>();
        for (One node : nodes) {
            Session open = node.session;
            if (open != null && open.isDurable()) {
                found.put(node.address, Leasehold.on(open).members());
            }
        }
        return found;
    }

    /// Throws [IllegalStateException] if the nodes that answered the last look state different clusters.
    void requireOneCluster() {
        Map<Long, List<String>> addresses = new LinkedHashMap<>();
        for (One node : nodes) {
            Session open = node.session;
            long cluster = open == null ? 0 : open.cluster().roster().cluster();
            if (cluster != 0) {
                addresses.computeIfAbsent(cluster, _ -> new ArrayList<>()).add(node.address);
            }
        }
        if (addresses.size() > 1) {
            throw new IllegalStateException("the nodes belong to different clusters, so nothing was changed: " + addresses.entrySet()
                    .stream().map(one -> "cluster %016x has %s".formatted(one.getKey(), String.join(", ", one.getValue())))
                    .collect(Collectors.joining("; ")));
        }
    }

    @Override
    public void close() {
        nodes.forEach(One::leave);
    }
}
