package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.internal.client.control.QueriedNode;
import io.leasehold.lease.internal.client.control.SessionlessQueries;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.protocol.ControlMessage.PeerPage;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadPeers;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadStanding;
import io.leasehold.lease.internal.protocol.ControlMessage.Standing;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.rdma.EndpointAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// What the nodes that have responded to a session know of each other, and whether that makes them one cluster.
///
/// A provisional listing is active only if its node is *clear*: it knows its cluster, and has neither names nor lock holders of its own.
record PeerSurvey(KnownMembers members, SessionlessQueries queries, Map<Integer, Response> responses) {
    /// @param address at which other clients would find the node
    record Response(long epoch, String address, PeerPage page, List<Listing> provisional) {
        static Response of(SessionCore core) {
            QueriedNode asked = core.askAhead(new ReadStanding(), new ReadPeers(0));
            Optional<Standing> standing = Optional.of(asked).filter(node -> node.offers(Feature.STANDING)).map(QueriedNode::standing);
            String address = standing.map(stated -> Admissions.addressOf(stated, core.address()))
                    .orElseGet(() -> Listing.addressOf(core.address()));
            // A node of an earlier release may have any name, and leads to its cluster only once a command has listed it.
            PeerPage page = core.offers(Feature.INTRODUCTIONS) ? asked.peers(0)
                    : new PeerPage(standing.filter(stated -> !stated.own().isAbsent()).isPresent(), 0, true, false, List.of());
            return new Response(core.epoch(), address, page, core.provisionalRoster(page));
        }

        /// Whether the roster itself has the node, which [ClusterBinding] has then checked.
        boolean isListed() {
            return page.hasPeers() && provisional.isEmpty();
        }

        boolean mayHaveOwnNames() {
            return !page.hasPeers() || page.hasOwnNames();
        }

        boolean mayHaveOwnLocks() {
            return !page.hasPeers() || page.hasOwnLocks();
        }
    }

    /// Why the nodes do not seem to be one cluster, if they do not.
    Optional<String> objection() {
        return responses.entrySet().stream().filter(one -> !one.getValue().isListed())
                .flatMap(one -> rivalOf(one.getKey(), one.getValue()).stream()
                        .map(rival -> "node " + one.getKey() + " is both at " + one.getValue().address + " and at " + rival)).findFirst();
    }

    private Optional<String> rivalOf(int node, Response response) {
        Listing own = response.provisional.stream().filter(listing -> listing.node() == node).findFirst().orElse(Listing.absent(node));
        List<EndpointAddress> claimants = members.claimants(node);
        // A node takes the place of a silent one only if nothing shows that it has been serving others.
        boolean isUnused = !response.page.hasPeers() && !response.page.hasOwnNames();
        return Stream.concat(known().filter(listing -> listing.node() == node && listing.version() >= own.version()).map(Listing::address),
                        claimants.stream().filter(_ -> claimants.size() > 1).map(Listing::addressOf))
                .distinct().filter(address -> !address.equals(response.address) && !address.equals(own.address()))
                .filter(address -> standingAt(address).map(found -> found.node() == node && found.epoch() != response.epoch)
                        .orElse(!isUnused)).findFirst();
    }

    private Optional<Standing> standingAt(String address) {
        return queries.ask(members.parse(address),
                node -> Optional.of(node).filter(_ -> node.offers(Feature.STANDING)).map(QueriedNode::standing));
    }

    private Stream<Listing> known() {
        return Stream.concat(members.listings().stream(), responses.values().stream().flatMap(response -> response.provisional.stream()))
                .filter(listing -> !members.hasLeft(listing.node()));
    }

    /// Whether the others know that a silent node is clear.
    boolean isClear(int node) {
        // A node that has found its place in a registry knows the others from there. In a list, the number may be only a guess.
        return verdictOn(node).orElseGet(() -> !members.isList() || (members.claimants(node).isEmpty()
                && members.unmet().stream().map(Listing::addressOf).allMatch(address -> known()
                        .anyMatch(listing -> listing.address().equals(address) && verdictOn(listing.node()).orElse(false)))));
    }

    private Optional<Boolean> verdictOn(int node) {
        return members.listing(node).map(_ -> true)
                .or(() -> known().filter(listing -> listing.node() == node).reduce(Listing::later).map(Listing::isActive));
    }

    /// The provisional roster that all should have. A partial list takes nothing away from it.
    List<Listing> roster() {
        Map<Integer, Listing> all = new TreeMap<>();
        known().forEach(listing -> all.merge(listing.node(), listing, Listing::later));
        boolean isFirst = all.isEmpty();
        responses.forEach((node, response) -> {
            Listing listed = all.getOrDefault(node, Listing.absent(node));
            boolean isBetter = listed.isAbsent() || !response.page.hasPeers()
                    || (Admissions.isLoopback(listed.address()) && !Admissions.isLoopback(response.address));
            String address = isBetter ? response.address : listed.address();
            boolean isClear = members.listing(node).isPresent() ? listed.isActive()
                    : !response.mayHaveOwnNames() && !response.mayHaveOwnLocks();
            if (!address.equals(listed.address()) || isClear != listed.isActive()) {
                all.put(node, new Listing(node, listed.version() + 1, isClear, address));
            }
        });
        // The first list names the nodes that have yet to start. A later one adds only those that respond.
        for (int node : isFirst ? members.numbers() : List.<Integer>of()) {
            members.presumed(node).ifPresent(at -> all.putIfAbsent(node, Listing.first(node, 0, false, Listing.addressOf(at))));
        }
        return List.copyOf(all.values());
    }
}
