package io.leasehold.lease;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.text.ConfigFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// How to find the nodes of a cluster, read from either a `cluster.conf` or a `memcached.conf`. Immutable.
///
/// The content decides which of the two a file is; its name does not matter.
public final class Discovery {
    private static final String EXPECTED = "the host and port of a memcached, or a line with host, port and role for each node";

    private final @Nullable MemcachedConf memcached;
    private final List<EndpointAddress> listedNodes;

    private Discovery(@Nullable MemcachedConf memcached, List<EndpointAddress> listedNodes) {
        this.memcached = memcached;
        this.listedNodes = listedNodes;
    }

    /// Reads a file, and connects to nothing.
    ///
    /// @throws IllegalArgumentException if the file is malformed; the message names the file, the line and the cause
    /// @throws java.io.UncheckedIOException if the file cannot be read
    public static Discovery read(Path path) {
        ConfigFile file = ConfigFile.read(path, EXPECTED);
        if (file.rows().isEmpty()) {
            throw file.incomplete("there is no host; add " + EXPECTED);
        }
        return listsNodes(file.rows()) ? new Discovery(null, ClusterConf.of(file).memoryNodes())
                : new Discovery(MemcachedConf.of(file), List.of());
    }

    /// Several addresses count as a list even without roles, so that the error message asks for the roles.
    private static boolean listsNodes(List<ConfigFile.Row> rows) {
        return rows.stream().anyMatch(row -> row.fields().size() > 2) || rows.stream().filter(row -> row.fields().size() == 2).count() > 1;
    }

    /// The memcached with which the nodes register; empty if the file lists them.
    public Optional<MemcachedConf> memcached() {
        return Optional.ofNullable(memcached);
    }

    /// The memory nodes by number; empty if the file names a memcached.
    public List<EndpointAddress> listedNodes() {
        return listedNodes;
    }

    /// Opens the cluster, which the caller closes. The arguments apply only to a memcached.
    ///
    /// @throws io.leasehold.rdma.RendezvousException if the memcached does not respond within `timeout`
    public Cluster open(String clusterId, Duration timeout) {
        return memcached == null ? Cluster.of(listedNodes) : Cluster.watch(memcached, clusterId, timeout);
    }
}
