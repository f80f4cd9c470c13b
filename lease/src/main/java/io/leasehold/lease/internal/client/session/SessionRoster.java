package io.leasehold.lease.internal.client.session;

import com.google.common.base.Preconditions;
import com.google.common.collect.Lists;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.names.Roster;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.WriteRoster;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.lease.internal.protocol.RosterCodec;
import io.leasehold.rdma.EndpointAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/// Reads and changes the roster through a cluster's session.
///
/// @param probe connects a session of its own to an address
record SessionRoster(SessionNodes origin, KnownMembers members, Function<EndpointAddress, SessionLife> probe) implements Roster {
    private static final System.Logger LOG = System.getLogger(SessionRoster.class.getName());

    @Override
    public List<Integer> registrars() {
        return members.registrars();
    }

    @Override
    public int lockNode() {
        return members.lockNode();
    }

    @Override
    public boolean isActive(int node) {
        return members.isActive(node);
    }

    @Override
    public boolean hasLeft(int node) {
        return members.hasLeft(node);
    }

    @Override
    public boolean seemsWell(int node) {
        return origin.successor(0).seemsWell(node);
    }

    private SessionCore at(int node) {
        return origin.successor(0).at(node);
    }

    @Override
    public boolean offersMoves(int node) {
        return at(node).offers(Feature.MOVES);
    }

    @Override
    public void refresh() {
        List<Integer> known = members.numbers();
        List<Integer> asked = Stream.concat(Stream.of(lockNode()), registrars().stream()).distinct().filter(known::contains).toList();
        if (asked.stream().filter(this::tryLearn).count() == 0) {
            // All of them may have been replaced.
            boolean _ = known.stream().anyMatch(this::tryLearn);
        }
    }

    boolean tryLearn(int node) {
        try {
            if (seemsWell(node)) {
                members.learnFrom(at(node));
                return true;
            }
        } catch (LeaseException e) {
            LOG.log(System.Logger.Level.DEBUG, "node " + node + " did not tell its roster", e);
        }
        return false;
    }

    @Override
    public void admitAll() {
        refresh();
        Map<Integer, EndpointAddress> unlisted = new TreeMap<>();
        for (EndpointAddress address : List.copyOf(members.seedAddresses())) {
            try {
                examine(address, unlisted);
            } catch (NodeUnavailableException e) {
                LOG.log(System.Logger.Level.DEBUG, "the node at " + address + " stays what it was", e);
            }
        }
        // A restarted node has another device at the same port.
        unlisted.replaceAll((_, at) -> at.port() == 0 ? at : new EndpointAddress(at.provider(), at.host(), at.port(), 0));
        publish(unlisted.entrySet().stream().map(found -> admitted(found.getKey(), found.getValue().toString())).toList());
    }

    /// A node that does not list itself is new or has restarted. A durable one becomes a member only by its cluster's catalogue.
    private void examine(EndpointAddress address, Map<Integer, EndpointAddress> unlisted) {
        SessionLife life = probe.apply(address);
        try {
            SessionCore core = life.first();
            int node = core.node();
            Preconditions.checkState(core.offers(Feature.MOVES), "node %s is of an earlier release; upgrade all nodes first", node);
            members.met(address, node);
            members.learnFrom(core);
            if (!core.offers(Feature.REPLICATION) && KnownMembers.page(core, node).listings().stream().noneMatch(it -> it.node() == node)) {
                boolean isTaken = members.listed(node).filter(listed -> hasOther(listed, core)).isPresent();
                Preconditions.checkState(unlisted.put(node, address) == null && !isTaken,
                        "two nodes have the number %s; start the one at %s with another --node", node, address);
            }
        } finally {
            life.close();
        }
    }

    private boolean hasOther(EndpointAddress address, SessionCore core) {
        try {
            SessionLife other = probe.apply(address);
            other.close();
            return other.first().node() == core.node() && other.first().epoch() != core.epoch();
        } catch (NodeUnavailableException _) {
            return false;
        }
    }

    private Listing admitted(int node, String address) {
        boolean keepsItsRoles = !hasLeft(node) && (members.listing(node).isPresent() || registrars().contains(node));
        long latest = members.listings().stream().mapToLong(Listing::generation).max().orElse(0);
        return keepsItsRoles ? next(node, true, address) : Listing.first(node, latest + 1, true, address);
    }

    private Listing next(int node, boolean isActive, String address) {
        return new Listing(node, members.listing(node).map(Listing::version).orElse(0L) + 1, isActive, address);
    }

    @Override
    public void retire(int node) {
        publish(members.listing(node).filter(Listing::isActive).map(now -> next(node, false, now.address())).stream().toList());
    }

    @Override
    public void remove(int node, boolean mayBeDown) {
        List<Listing> gone = List.of(next(node, false, ""));
        try {
            // It has to stop granting locks before any client takes them elsewhere.
            write(node, gone);
        } catch (NodeUnavailableException e) {
            if (!mayBeDown && !hasLeft(node)) {
                throw e;
            }
        }
        publish(gone);
    }

    /// Writes the whole roster with `news` to each member that responds. This session believes them only once a node has accepted them.
    private void publish(List<Listing> news) {
        List<Listing> all = Stream.concat(members.listings().stream(), news.stream()).toList();
        Set<Integer> tried = new HashSet<>();
        boolean isAccepted = false;
        while (!tried.containsAll(members.numbers())) {
            for (int node : members.numbers().stream().filter(tried::add).toList()) {
                try {
                    write(node, all);
                    news.forEach(members::merge);
                    isAccepted = true;
                } catch (NodeUnavailableException e) {
                    LOG.log(System.Logger.Level.DEBUG, "the clients of node " + node + " learn the roster from the others", e);
                }
            }
        }
        if (!isAccepted) {
            throw NodeUnavailableException.of("no node has responded to the new list of members; try again", null);
        }
    }

    private void write(int node, List<Listing> listings) {
        SessionCore core = at(node);
        Preconditions.checkState(core.offers(Feature.MOVES), "node %s is of an earlier release; upgrade all nodes first", node);
        Lists.partition(listings, RosterCodec.LISTINGS_MAX).forEach(page -> core.call("list members", new WriteRoster(page), Done.class));
    }
}
