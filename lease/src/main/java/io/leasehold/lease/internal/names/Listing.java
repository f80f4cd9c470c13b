package io.leasehold.lease.internal.names;

import com.google.common.collect.Comparators;
import java.util.Comparator;

/// What a cluster's *roster* says of one node. Of two listings of a node the later one counts, so rosters merge in any order.
///
/// @param version its upper half is the *generation*, which is greater for a node that has joined later
/// @param isActive false for a node that is being emptied, and gets nothing new
/// @param address empty for a node that has left
public record Listing(int node, long version, boolean isActive, String address) {
    public static final int NODES_MAX = 1024;
    private static final Comparator<Listing> AGE = Comparator.comparingLong(Listing::version).thenComparing(Listing::hasLeft)
            .thenComparing(listing -> !listing.isActive).thenComparing(Listing::address);

    public static Listing later(Listing one, Listing other) {
        return Comparators.max(one, other, AGE);
    }

    public static Listing first(int node, long generation, boolean isActive, String address) {
        return new Listing(node, generation << Integer.SIZE, isActive, address);
    }

    public long generation() {
        return version >> Integer.SIZE;
    }

    public boolean hasLeft() {
        return address.isEmpty();
    }
}
