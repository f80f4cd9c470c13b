package io.leasehold.examples;

import io.leasehold.lease.Cluster;
import io.leasehold.lease.Discovery;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// How a program reaches memory: a session at one node, or at all nodes of a cluster.
public final class MemoryLink implements AutoCloseable {
    private static final Duration BOARD_PATIENCE = Duration.ofSeconds(10);
    private static final Duration NODE_PATIENCE = Duration.ofSeconds(30);

    private final @Nullable Cluster cluster;
    private final Session session;

    private MemoryLink(@Nullable Cluster cluster, Session session) {
        this.cluster = cluster;
        this.session = session;
    }

    /// Connects.
    ///
    /// @param node the address of a node; empty for the cluster
    /// @param conf a `cluster.conf` or a `memcached.conf`; it counts if there is no `node`
    /// @param device as [DeviceOptions#parse] reads it; empty for one like the node's
    /// @param options of the session, but for the device
    /// @throws io.leasehold.rdma.RendezvousException if that memcached cannot be reached
    /// @throws io.leasehold.lease.NodeUnavailableException if the node cannot be reached, or no node has registered within 30 s
    public static MemoryLink open(String node, String conf, String device, SessionOptions options) {
        if (!node.isEmpty()) {
            SessionOptions own = with(device, EndpointAddress.parse(node), options);
            return new MemoryLink(null, Session.connect(EndpointAddress.parse(node, own.device().provider()), own));
        }
        Cluster cluster = Discovery.read(Path.of(conf)).open("leasehold", BOARD_PATIENCE);
        try {
            EndpointAddress first = cluster.await(1, NODE_PATIENCE).getFirst().address();
            return new MemoryLink(cluster, Session.connect(cluster, with(device, first, options)));
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private static SessionOptions with(String device, EndpointAddress node, SessionOptions options) {
        return options.withDevice(DeviceOptions.parse(device.isEmpty() ? node.provider() : device));
    }

    /// The session, which this object closes.
    public Session session() {
        return session;
    }

    @Override
    public void close() {
        session.close();
        if (cluster != null) {
            cluster.close();
        }
    }
}
