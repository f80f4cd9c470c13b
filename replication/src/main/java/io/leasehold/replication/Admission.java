package io.leasehold.replication;

import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.structures.internal.replicated.ClusterClient;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// Decides which cluster a node belongs to, before it starts any replica.
final class Admission {
    private static final System.Logger LOG = System.getLogger(Admission.class.getName());
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final DataDirectory data;
    private final ClusterClient client;
    private final List<String> listed;
    private final String address;
    private boolean hasExplained;

    /// @param listed the addresses that the node was started with; empty for a single node
    Admission(DataDirectory data, ClusterClient client, List<String> listed, String address) {
        this.data = data;
        this.client = client;
        this.listed = listed;
        this.address = address;
    }

    /// The ids of the clusters of the other listed nodes that respond; 0 for a node that knows of none.
    private List<Long> clusters() {
        return IntStream.range(0, listed.size()).filter(node -> node != data.identity().node())
                .mapToObj(node -> CompletableFuture.supplyAsync(() -> client.peers().describe(node, TIMEOUT),
                        Threads.virtual("leasehold-admission")::start))
                .toList().stream().flatMap(status -> status.join().stream()).map(Answer.Status::cluster).toList();
    }

    /// Checks a directory that has joined a cluster against the listed nodes.
    ///
    /// @throws UncheckedIOException if more of them belong to another cluster than to the directory's
    void requireOwnCluster() {
        long own = data.identity().cluster();
        List<Long> others = clusters();
        long foreign = others.stream().filter(cluster -> cluster != 0 && cluster != own).count();
        if (own != 0 && foreign > Collections.frequency(others, own)) {
            throw refusal("it belongs to another cluster than the nodes in --members");
        }
    }

    /// Tries once to found a cluster or to join one, and notes success in the directory.
    ///
    /// @throws UncheckedIOException if the cluster knows this node with another directory
    void tryJoin() {
        int node = data.identity().node();
        List<Long> others = clusters();
        Optional<Long> cluster = others.stream().filter(id -> id != 0).findAny();
        if (cluster.isPresent()) {
            join(node, cluster.get());
        } else if (2 * (others.size() + 1) > listed.size()) {
            // Any majority of a cluster that has formed includes a node that knows so.
            List<Integer> founders = listed.isEmpty() ? List.of(node) : IntStream.range(0, listed.size()).boxed().toList();
            data.update(identity -> identity.asFounder(founders));
        } else {
            explain("node " + node + " waits until most of its members run: " + listed);
        }
    }

    private void join(int node, long cluster) {
        client.peers().bindTo(cluster);
        try {
            if (client.onCatalogue(new Operation.Find(""), client.begin("joining")).layout().member(node).isEmpty()) {
                explain("node " + node + " waits to be admitted by `members add " + node + " " + address + "`");
                return;
            }
            Layout layout = client.onCatalogue(new Operation.Join(node, data.identity().directory(), address), client.begin("joining"))
                    .layout();
            layout.member(node).ifPresent(member -> data.update(identity -> identity.inCluster(cluster, member.generation())));
        } catch (LeaseException e) {
            explain("node " + node + " waits to join: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw refusal(String.valueOf(e.getMessage()));
        }
    }

    private void explain(String wait) {
        LOG.log(hasExplained ? Level.DEBUG : Level.INFO, wait);
        hasExplained = true;
    }

    UncheckedIOException refusal(String reason) {
        return DataDirectory.unusable(data.root(), new IOException(reason));
    }

    /// The members with which this node began the catalogue's group; none if it joined later.
    List<Layout.Member> founders() {
        return data.identity().founders().stream()
                .map(node -> new Layout.Member(node, 0, node < listed.size() ? listed.get(node) : address, 0, false)).toList();
    }

    String address() {
        return address;
    }
}
