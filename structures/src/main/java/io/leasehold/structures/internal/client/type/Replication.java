package io.leasehold.structures.internal.client.type;

import com.google.common.base.Preconditions;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.Session;
import io.leasehold.structures.ObjectType;
import io.leasehold.structures.internal.client.cluster.ClusterClient;
import io.leasehold.structures.internal.client.cluster.HealthProbe;
import io.leasehold.structures.internal.client.cluster.Peers;
import io.leasehold.structures.internal.client.cluster.StoredSettings;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.replicated.protocol.Structure;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Gives one client the names in a durable cluster's catalogue.
public record Replication(Session session, ClusterClient client) {
    public Optional<Structure> find(String name) {
        return Spec.isName(name) ? find(name, client.begin("looking '" + name + "' up")) : Optional.empty();
    }

    private Optional<Structure> find(String name, RetryDeadline deadline) {
        return client.onCatalogue(new Operation.Find(name), deadline).structure();
    }

    /// The structure with the settings that it has now. Unless it `waits`, it fails soon if their group has no majority.
    public Structure current(Structure listed, boolean waits) {
        return listed.spec().isConfigurable() ? listed.with(new StoredSettings(client.boundTo(listed), listed).read(waits)) : listed;
    }

    public List<Structure> list() {
        String what = "listing the structures";
        // The pages do not go through the log. This entry does, so the leader has all names that exist now.
        find("", client.begin(what));
        List<Structure> all = new ArrayList<>();
        List<Structure> page;
        do {
            RetryDeadline deadline = client.begin(what);
            Request.Body next = new Request.Names(all.isEmpty() ? "" : all.getLast().spec().name());
            NodeAnswer answer = client.ask(Place.CATALOGUE.group(), next, deadline).response().answer();
            page = Decoder.read(ClusterClient.expect(answer, NodeAnswer.Data.class, deadline).bytes(), in -> in.list(Structure::decode));
        } while (all.addAll(page));
        return all;
    }

    /// Finds the structure, and creates it if there is none and replicas were asked for.
    public Optional<Structure> open(Description wanted, HandleSettings settings) {
        int replicas = settings.replicas();
        if (replicas == 0) {
            return find(wanted.name());
        }
        Spec spec = wanted.spec();
        RetryDeadline deadline = client.begin("opening '" + spec.name() + "'");
        return find(spec.name(), deadline).or(() -> {
            requireNoVolatile(spec.name(), spec.kind());
            requireType(client.peers(), spec);
            List<Integer> candidates = settings.nodes().isEmpty() ? responding(client.peers(), replicas) : settings.nodes();
            NodeAnswer.Listing created = create(new Operation.Create(spec, replicas, candidates, Math.max(1, settings.partitions())),
                    !settings.nodes().isEmpty(), deadline);
            // This entry tells the followers that the last is committed, so they start their replicas without waiting for a heartbeat.
            find("", deadline);
            return created.structure();
        });
    }

    private NodeAnswer.Listing create(Operation.Create create, boolean isPinned, RetryDeadline deadline) {
        try {
            return client.onCatalogue(new Operation.CreateSpread(create, isPinned), deadline);
        } catch (IllegalArgumentException e) {
            if (create.spec().hasEvents()) {
                // A leader of 0.2.0 would log the plain request, and its replicas would then write other snapshots than the rest.
                List<Integer> earlier = HealthProbe.mayBeEarlier(client.peers(), client.peers().layout(), deadline.remaining());
                Preconditions.checkArgument(earlier.isEmpty(), "'%s' was not created with events: the nodes %s run 0.2.0, or do not"
                        + " respond", create.spec().name(), earlier);
                throw e;
            }
            // A member may be of 0.2.0. If the request itself is wrong, this fails in the same way.
            return client.onCatalogue(create, deadline);
        }
    }

    /// The active members that respond, if some do not and these suffice; otherwise none, which leaves the choice to the catalogue.
    private static List<Integer> responding(Peers peers, int replicas) {
        List<Integer> active = peers.layout().members().stream().filter(Layout.Member::isActive).map(Layout.Member::node).toList();
        if (active.size() <= replicas) {
            return List.of();
        }
        Map<Integer, Optional<NodeAnswer.Status>> statuses = peers.describeAll(active);
        List<Integer> responding = active.stream().filter(node -> statuses.getOrDefault(node, Optional.empty()).isPresent()).toList();
        return responding.size() < replicas || responding.equals(active) ? List.of() : responding;
    }

    /// A group may move to any member, and all of them must be able to read the catalogue.
    public static void requireType(Peers peers, Spec spec) {
        List<Integer> lacking = spec.kind().isObject() ? peers.lacking(spec.type()) : List.of();
        Preconditions.checkArgument(lacking.isEmpty() || !spec.isWorkQueue(), "'%s' was not created: upgrade the nodes %s, which have no"
                + " work queues", spec.name(), lacking);
        Preconditions.checkArgument(lacking.isEmpty(), "'%s' was not created: the nodes %s lack the type and codecs %s. Put its jar on the"
                + " class path of each node, and name its class in META-INF/services/%s", spec.name(), lacking, spec.type(),
                ObjectType.class.getName());
    }

    /// A replicated structure would hide an unreplicated one from all later clients. One on a node that is down cannot be found.
    private void requireNoVolatile(String name, Spec.Kind kind) {
        for (Session names : new LinkedHashSet<>(List.of(session, session.cluster()))) {
            try {
                Preconditions.checkArgument(!Opener.has(names.successor(Duration.ZERO),
                        kind == Spec.Kind.MEMORY ? AccessPolicy.Kind.NAMED : AccessPolicy.Kind.HEAP, name),
                        "'%s' exists without replicas; destroy it first, or choose another name", name);
            } catch (LeaseException _) {
                // A replicated structure needs only a majority.
            }
        }
    }

    /// Returns false if there is no such structure.
    boolean destroy(Spec.Kind kind, String name) {
        String what = "destroying '" + name + "'";
        Optional<Structure> destroyed = client.onCatalogue(new Operation.Destroy(kind, name), client.begin(what)).structure();
        for (Place place : destroyed.map(Structure::places).orElse(List.of())) {
            try {
                client.run(place, new Operation.Drop(), NodeAnswer.Value.class, client.begin(what).waiting(false));
            } catch (LeaseException _) {
                // The name is free. The group drops the structure by itself when it has a leader again.
            }
        }
        return destroyed.isPresent();
    }
}
