package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.internal.names.Listing;
import java.util.List;

/// Encodes a page of a roster: `count (node:u16 version:u64 isActive:u8 address:text)*`.
public final class RosterCodec {
    /// A message has room for so many of the longest.
    public static final int LISTINGS_MAX = 14;
    private static final int ADDRESS_BYTES_MAX = 255;

    private RosterCodec() {
    }

    static void write(List<Listing> listings, MessageWriter out) {
        out.count(listings.size(), LISTINGS_MAX, "listings");
        listings.forEach(one -> out.u16(one.node()).u64(one.version()).bool(one.isActive()).text(one.address(), ADDRESS_BYTES_MAX));
    }

    static List<Listing> read(MessageReader in) throws MalformedMessageException {
        return in.list(LISTINGS_MAX, "listings", one -> {
            int node = one.u16();
            if (node >= Listing.NODES_MAX) {
                throw new MalformedMessageException("a roster lists node " + node);
            }
            return new Listing(node, one.u64(), one.bool(), one.text(ADDRESS_BYTES_MAX));
        });
    }
}
