package io.leasehold.lease.internal.node;

import com.google.common.hash.Hashing;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.grant.Permissions;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ControlMessage.RosterPage;
import io.leasehold.lease.internal.protocol.RefusedException;
import io.leasehold.lease.internal.protocol.RosterCodec;
import io.leasehold.rdma.EndpointAddress;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/// What a node knows of its cluster's members, from its durable catalogue or from an operator. Only the control thread uses it.
final class NodeRoster {
    private final int self;
    private final Permissions permissions;
    private final BooleanSupplier hasBusyLock;
    private final NavigableMap<Integer, Listing> listings = new TreeMap<>();
    private long digest;

    NodeRoster(int self, Permissions permissions, BooleanSupplier hasBusyLock) {
        this.self = self;
        this.permissions = permissions;
        this.hasBusyLock = hasBusyLock;
    }

    RosterPage page(int from) {
        return new RosterPage(digest, listings.tailMap(from).values().stream().limit(RosterCodec.LISTINGS_MAX).toList());
    }

    Reply write(NodeSession session, List<Listing> news) throws RefusedException {
        permissions.checkMayChange(session, ReservedNames.MEMBERS.kind(), ReservedNames.MEMBERS.name());
        for (Listing listing : news) {
            if (!listing.hasLeft()) {
                checkAddress(listing.address());
            } else if (listing.node() == self && hasBusyLock.getAsBoolean()) {
                // Clients would take the same lock at the next node.
                throw new RefusedException(Reason.CONFLICT, "node " + self + " cannot leave while a client holds a lock there");
            }
        }
        merge(news);
        return new Done();
    }

    private static void checkAddress(String address) throws RefusedException {
        try {
            EndpointAddress _ = EndpointAddress.parse(address);
        } catch (IllegalArgumentException _) {
            throw new RefusedException(Reason.BAD_REQUEST, "a member's address is malformed");
        }
    }

    void merge(List<Listing> news) {
        news.forEach(listing -> listings.merge(listing.node(), listing, Listing::later));
        digest = Hashing.farmHashFingerprint64().hashUnencodedChars(listings.toString()).asLong();
    }

    boolean hasLeft() {
        return listings.containsKey(self) && listings.get(self).hasLeft();
    }

    /// A node that is being emptied is full for the cluster, so that also a client which has not heard of that goes to the next.
    void checkMayCreate(String name) throws RefusedException {
        Listing own = listings.get(self);
        if (own == null || own.isActive() || name.startsWith(ReservedNames.CATALOGUE_PREFIX)) {
            return;
        }
        if (name.startsWith(ReservedNames.LOCK_PREFIX) && ReservedNames.isLikePart(name)) {
            if (own.hasLeft()) {
                throw new RefusedException(Reason.UNAVAILABLE, "node " + self + " has left its cluster");
            }
        } else if (ReservedNames.isLikePart(name) || (ReservedNames.ownerOf(name).isPresent() && ReservedNames.idOf(name) != 0)) {
            throw new RefusedException(Reason.OUT_OF_MEMORY, "node " + self + " is being drained, and takes nothing new");
        }
    }
}
