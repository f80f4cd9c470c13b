package io.leasehold.structures;

import com.google.common.base.Preconditions;
import com.google.common.primitives.Ints;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.replicated.ClusterClient;
import io.leasehold.structures.internal.replicated.Deadline;
import io.leasehold.structures.internal.replicated.Peers;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.replicated.protocol.Structure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/// What a builder was told about replicas, and the way from there to a name in a durable cluster's catalogue.
///
/// @param replicas 0 if the builder was told nothing: it then opens a replicated structure only if the name is one
/// @param nodes those that are to hold a new structure; empty for any
/// @param isOneSided false to read only through the log
record Replication(int replicas, List<Integer> nodes, int partitions, boolean isOneSided) {
    static final Replication UNSPECIFIED = new Replication(0, List.of(), 1, true);
    private static final int PARTITIONS_MAX = 64;

    /// A structure, and the client through which its handle works.
    record Opened(ClusterClient client, Structure structure) {
    }

    Replication withReplicas(int count) {
        Preconditions.checkArgument(count >= 1, "replicas %s is less than 1", count);
        return new Replication(count, List.of(), partitions, isOneSided);
    }

    Replication on(int... chosen) {
        List<Integer> all = Ints.asList(chosen.clone());
        Preconditions.checkArgument(!all.isEmpty() && Set.copyOf(all).size() == all.size(), "the nodes %s are none, or not distinct", all);
        return new Replication(all.size(), all, partitions, isOneSided);
    }

    Replication withPartitions(int count) {
        Preconditions.checkArgument(count >= 1 && count <= PARTITIONS_MAX, "partitions %s is outside 1 to %s", count, PARTITIONS_MAX);
        return new Replication(replicas, nodes, count, isOneSided);
    }

    Replication throughLog() {
        return new Replication(replicas, nodes, partitions, false);
    }

    /// Opens the replicated structure `name`, and creates it if replicas were asked for.
    ///
    /// @param spec what a new structure is; the caller compares it with one that exists, apart from the kind and the codecs
    /// @return empty if the structure is to be an unreplicated one
    Optional<Opened> open(Session session, String name, Supplier<Spec> spec, Duration timeout, boolean recreates) {
        if (replicas == 0) {
            Preconditions.checkArgument(partitions == 1, "partitions need replicas: call replicas(1) or more as well");
            if (!session.isDurable() || !Spec.isName(name)) {
                return Optional.empty();
            }
        } else if (!session.isDurable()) {
            throw new IllegalArgumentException("'" + name + "' needs " + replicas + " durable nodes, and the client's node is not durable;"
                    + " start it with --data, or embed one by Leasehold.embedded(Path)");
        }
        ClusterClient client = ClusterClient.of(session, timeout);
        Deadline deadline = client.begin("opening '" + name + "'");
        Optional<Structure> found = client.onCatalogue(new Operation.Find(name), deadline).structure();
        Preconditions.checkArgument(!recreates || (found.isEmpty() && replicas == 0), "recreateIfLost is for unreplicated structures");
        if (found.isEmpty() && replicas > 0) {
            requireNoVolatile(session, name, spec.get().kind());
            requireType(client.peers(), spec.get());
            List<Integer> candidates = nodes.isEmpty() ? responding(client.peers()) : nodes;
            found = client.onCatalogue(new Operation.Create(spec.get(), replicas, candidates, partitions), deadline).structure();
            // This entry tells the followers that the last is committed, so they start their replicas without waiting for a heartbeat.
            client.onCatalogue(new Operation.Find(""), deadline);
        }
        found.ifPresent(structure -> requireSame(structure, spec.get()));
        return found.map(structure -> new Opened(client, structure));
    }

    /// The active members that respond, if some do not and these suffice; otherwise none, which leaves the choice to the catalogue.
    private List<Integer> responding(Peers peers) {
        List<Integer> active = peers.layout().members().stream().filter(Layout.Member::isActive).map(Layout.Member::node).toList();
        if (active.size() <= replicas) {
            return List.of();
        }
        Map<Integer, Optional<Answer.Status>> statuses = peers.describeAll(active);
        List<Integer> responding = active.stream().filter(node -> statuses.getOrDefault(node, Optional.empty()).isPresent()).toList();
        return responding.size() < replicas || responding.equals(active) ? List.of() : responding;
    }

    /// A group may move to any member, and all of them must be able to read the catalogue.
    private static void requireType(Peers peers, Spec spec) {
        List<Integer> lacking = spec.kind().isObject() ? peers.lacking(spec.type()) : List.of();
        Preconditions.checkArgument(lacking.isEmpty(), "'%s' was not created: the nodes %s lack the type and codecs %s. Put its jar on the"
                + " class path of each node, and name its class in META-INF/services/%s", spec.name(), lacking, spec.type(),
                ObjectType.class.getName());
    }

    /// A replicated structure would hide an unreplicated one from all later clients. One on a node that is down cannot be found.
    private static void requireNoVolatile(Session session, String name, Spec.Kind kind) {
        try {
            Session now = session.successor(Duration.ZERO);
            Object _ = kind == Spec.Kind.MEMORY ? now.open(name) : now.openHeap(name);
        } catch (LeaseException _) {
            return;
        }
        throw new IllegalArgumentException("'" + name + "' exists without replicas; destroy it first, or choose another name");
    }

    private void requireSame(Structure found, Spec wanted) {
        Spec spec = found.spec();
        Preconditions.checkArgument(spec.kind() == wanted.kind(), "'%s' is %s, not %s", spec.name(), spec.kind().withArticle(),
                wanted.kind().withArticle());
        Preconditions.checkArgument(spec.codecs().equals(wanted.codecs()), "'%s' was created with the codecs %s, not %s", spec.name(),
                spec.codecs(), wanted.codecs());
        Preconditions.checkArgument(replicas == 0 || replicas == found.replicas(), "'%s' was created with %s replicas, not %s", spec.name(),
                found.replicas(), replicas);
    }

    /// Destroys the replicated structure `name`.
    ///
    /// @return false if there is none
    static boolean destroy(Session session, Spec.Kind kind, String name) {
        if (!session.isDurable() || !Spec.isName(name)) {
            return false;
        }
        ClusterClient client = ClusterClient.of(session, MapOptions.defaults().timeout());
        String what = "destroying '" + name + "'";
        Optional<Structure> destroyed = client.onCatalogue(new Operation.Destroy(kind, name), client.begin(what)).structure();
        for (Place place : destroyed.map(Structure::places).orElse(List.of())) {
            try {
                client.run(place, new Operation.Drop(), Answer.Value.class, client.begin(what).waiting(false));
            } catch (LeaseException _) {
                // The name is free. The group drops the structure by itself when it has a leader again.
            }
        }
        return destroyed.isPresent();
    }
}
