package io.leasehold.structures;

import io.leasehold.lease.Session;
import io.leasehold.rdma.internal.shared.InternalApi;
import io.leasehold.structures.internal.backup.BackupClient;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Map;

/// What `leasehold dump` and `leasehold restore` need of a client beyond its API.
@InternalApi
@SuppressWarnings("exports") // Only the command line calls it, to which the internal package is exported.
public final class Backups {
    private Backups() {
    }

    /// The way to the groups of a client whose nodes are durable.
    ///
    /// @param timeout how long to wait for a leader
    public static BackupClient of(Leasehold client, Duration timeout) {
        return new BackupClient(client.opener.replication(TimeLimit.fixed(timeout)).orElseThrow());
    }

    /// The options that a structure stores, and that [StructureInfo] does not tell.
    public static Map<String, Long> optionsOf(StructureInfo structure) {
        return structure.description.options();
    }

    /// Whether an unreplicated structure is among the names of a cluster, and not those of one node.
    public static boolean isOfCluster(StructureInfo structure) {
        return structure.found.isOfCluster();
    }

    /// The session of the client's cluster, even if it has named only one member; that of its node if it has no cluster.
    public static Session widestSession(Leasehold client) {
        return client.opener.cluster().orElse(client.opener).session();
    }
}
