package io.leasehold.lease.internal.client.control;

import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.protocol.ControlMessage.PeerPage;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadPeers;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadRoster;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadStanding;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ControlMessage.Request;
import io.leasehold.lease.internal.protocol.ControlMessage.RosterPage;
import io.leasehold.lease.internal.protocol.ControlMessage.Standing;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.lease.internal.protocol.RosterCodec;
import io.leasehold.rdma.EndpointAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/// One run of a node that a client asks about its cluster, through a session or without one.
public interface QueriedNode {
    /// Whether a request is one of those below.
    static boolean asks(Request request) {
        return request instanceof ReadRoster || request instanceof ReadStanding || request instanceof ReadPeers;
    }

    /// Where the client has dialled it.
    EndpointAddress address();

    boolean offers(Feature feature);

    <R extends Reply> R callHere(String operation, Request request, Class<R> expected);

    /// Needs [Feature#STANDING].
    default Standing standing() {
        return callHere("ask for the node's cluster", new ReadStanding(), Standing.class);
    }

    /// As [#standing], but a response that was [asked ahead][AskedAhead] also serves the next such question.
    default Standing peekStanding() {
        return standing();
    }

    /// Needs [Feature#MOVES].
    default RosterPage page(int from) {
        return callHere("read the roster", new ReadRoster(from), RosterPage.class);
    }

    default List<Listing> roster() {
        return allPages(page(0).listings(), from -> page(from).listings());
    }

    /// Needs [Feature#INTRODUCTIONS].
    default PeerPage peers(int from) {
        return callHere("ask for the node's peers", new ReadPeers(from), PeerPage.class);
    }

    /// The provisional roster that begins with `first`.
    default List<Listing> provisionalRoster(PeerPage first) {
        return allPages(first.listings(), from -> peers(from).listings());
    }

    private static List<Listing> allPages(List<Listing> first, IntFunction<List<Listing>> next) {
        List<Listing> page = first;
        List<Listing> all = new ArrayList<>(page);
        while (page.size() == RosterCodec.LISTINGS_MAX && all.size() < Listing.NODES_MAX) {
            page = next.apply(page.getLast().node() + 1);
            all.addAll(page);
        }
        return all;
    }
}
