package io.leasehold.structures.internal.client.type;

import com.google.common.base.Preconditions;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Finds out whether an unreplicated name is the cluster's, or was created at a node before that knew its cluster. Clients with a list and
/// with one address come to the same result, unless the name exists twice already.
///
/// @param claims whether the caller will create the name if it is free
record HomeSearch(Opener client, AccessPolicy.Kind kind, String name, TimeLimit timeout, boolean claims) {
    private static final System.Logger LOG = System.getLogger(HomeSearch.class.getName());

    Opener find() {
        if (!client.mayJoin()) {
            return client.session().isOfCluster() ? inCluster(client) : client;
        }
        Optional<Opener> cluster = client.cluster(opening(), timeout);
        if (cluster.isEmpty() && (!claims || client.session().isDurable()
                || client.connected(opening(), timeout, Retry.REPEATABLE, now -> now.claim(kind, name, false)))) {
            return client.referTo(client.session());
        }
        Opener all = cluster.or(() -> client.cluster(opening(), timeout)).orElseThrow(() -> new IllegalStateException("'" + name
                + "' is a name of a cluster whose other nodes this one does not know. List all nodes, start them with --members, or run"
                + " `leasehold rebalance` with all addresses"));
        if (!isAtNamedNode(all)) {
            return inCluster(all);
        }
        try {
            if (claims && Opener.has(all.session().successor(Duration.ZERO), kind, name)) {
                warnOfTwins(client.session().nodes(), "the node's");
            }
        } catch (LeaseException | IllegalArgumentException _) {
            // The node's own structure needs neither the cluster, nor a name that is short enough for it.
        }
        return client.referTo(client.session());
    }

    private String opening() {
        return "opening '" + name + "'";
    }

    private boolean isAtNamedNode(Opener all) {
        try {
            // The member's own structure must not seem to be gone just because its connection broke.
            Retry.Policy policy = (failure, deadline) -> Retry.REPEATABLE.retries(failure, deadline)
                    && all.session().nodes().containsAll(client.session().nodes())
                    && !Opener.has(all.session().successor(Duration.ZERO), kind, name);
            return client.connected("looking '" + name + "' up", timeout, policy, now -> Opener.has(now, kind, name));
        } catch (NodeUnavailableException _) {
            return false;
        }
    }

    private Opener inCluster(Opener all) {
        // A holder may have a lock at several nodes, beside the cluster's.
        if (kind == AccessPolicy.Kind.NAMED && name.startsWith(ReservedNames.LOCK_PREFIX)) {
            return all;
        }
        return all.connected(opening(), timeout, Retry.REPEATABLE, now -> {
            List<Integer> owners = now.roster().nodesWithOwnNames().stream().filter(node -> isOwner(now, node)).toList();
            if (owners.isEmpty()) {
                return all;
            }
            if (Opener.has(now, kind, name)) {
                warnOfTwins(owners, "the cluster's");
                return all;
            }
            Preconditions.checkState(owners.size() == 1, "the nodes %s each have their own '%s', from before they knew of each other."
                    + " Destroy all but one, each through the address of its node alone", owners, name);
            return client.referTo(now.on(owners.getFirst()));
        });
    }

    private boolean isOwner(Session now, int node) {
        // A silent node cannot change what a name means that the cluster has, and only a creation could give the name a second meaning.
        BooleanSupplier canDoWithout = () -> !claims || Opener.has(now, kind, name);
        if (!now.roster().seemsWell(node) && canDoWithout.getAsBoolean()) {
            return false;
        }
        try {
            return claims ? now.on(node).claim(kind, name, true) : Opener.has(now.on(node), kind, name);
        } catch (NodeUnavailableException | OutcomeUnknownException e) {
            if (canDoWithout.getAsBoolean()) {
                return false;
            }
            throw e instanceof NodeUnavailableException silence ? Opener.undecided(node, "a structure of this name", silence) : e;
        }
    }

    /// Warns that both the cluster and a node have the name. Both structures may hold data that programs rely on, so neither is refused.
    private void warnOfTwins(List<Integer> owners, String chosen) {
        LOG.log(System.Logger.Level.WARNING, "both the cluster and the nodes " + owners + " have a structure '" + name + "', and this"
                + " client uses " + chosen + ". Dump and destroy a node's own through the address of that node alone");
    }
}
