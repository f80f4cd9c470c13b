package io.leasehold.replication;

import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.structures.internal.client.cluster.Peers;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Place;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// How much of a node's memory its replicas may take.
///
/// @param pooledBytes what pools take of it
record Footprint(long memoryBytes, long pooledBytes) {
    /// Replicas may store this part of the node's memory. The rest is for quarantine and fragmentation, so that applying never lacks room.
    private static final int STORED_PART = 2;
    private static final long MEBIBYTE = 1 << 20;

    long limitBytes() {
        return (memoryBytes - pooledBytes) / STORED_PART;
    }

    /// The failure of a node that has run out of memory after it had loaded `storedBytes`. Its last run and the other members tell how much
    /// is still to come.
    UncheckedIOException tooSmall(long storedBytes, DataDirectory data, Peers peers) {
        Map<Integer, Long> elsewhere = peers.describeAll(peers.holders(Place.CATALOGUE.group())).values().stream().flatMap(Optional::stream)
                .filter(status -> status.cluster() == data.identity().cluster()).flatMap(status -> status.replicas().stream())
                .collect(Collectors.toMap(NodeAnswer.Progress::group, NodeAnswer.Progress::storedBytes, Math::max));
        long bytes = Math.max(storedBytes, data.identity().groups().stream()
                .mapToLong(group -> Math.max(GroupFiles.storedBytes(data.root(), group), elsewhere.getOrDefault(group, 0L))).sum());
        return DataDirectory.unusable(data.root(), new IOException("its replicas do not fit into " + memoryBytes / MEBIBYTE
                + " MiB of memory; start the node with at least --memory " + Math.ceilDiv(bytes * STORED_PART + pooledBytes, MEBIBYTE)
                + "m"));
    }
}
