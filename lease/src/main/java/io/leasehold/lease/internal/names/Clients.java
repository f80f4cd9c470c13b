package io.leasehold.lease.internal.names;

import java.util.List;

/// The clients of a node, without the one that asks and without the nodes' own sessions.
///
/// @param calls how many the node has served for clients since its start. It does not see one-sided accesses.
/// @param sessions in the order of their numbers
public record Clients(long calls, List<Client> sessions) {
    /// One session.
    ///
    /// @param number grows with each session of the node; its id would let another client resume it
    public record Client(long number, String principal, long ageNanos, int leases, long calls) {
    }
}
