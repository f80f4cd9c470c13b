package io.leasehold.lease.internal.protocol;

import java.util.BitSet;
import java.util.EnumSet;
import java.util.Set;

/// An addition to control protocol 4 that a node may offer.
///
/// The node lists its features in the private data with which it accepts a control queue pair: a little-endian bit set of any length.
/// That costs no round trip. A node without features sends no bytes, and a client ignores the bits that it does not know.
public enum Feature {
    /// Requests can name the allocation that they mean, and the node refuses a mismatch.
    IDENTITY(0),
    /// The node tracks the writers of each heap, and lets a client sweep and compact it.
    UPKEEP(1),
    /// The node accepts a call queue pair, which speaks the protocol of [CallCodec].
    CALLS(2),
    /// The node is durable, and serves the calls of replicated structures.
    REPLICATION(3),
    /// The node lists its names.
    LISTING(4),
    /// The node allocates from pools, and allocates and leases in one request.
    ALLOCATION(5),
    /// The node upgrades leases.
    UPGRADE(6),
    /// The node serves the call [LeaseCopy].
    COPY(7),
    /// The node has a resident engine.
    RESIDENT(8),
    /// The node relinquishes leases and grants unlike ones in one request.
    EXCHANGE(10),
    /// The node keeps a roster of its cluster, and seals and forwards heaps.
    MOVES(11),
    /// The node lists its clients.
    CLIENTS(12),
    /// The node tells the time of its wall clock.
    WALL_CLOCK(13),
    /// The node states its cluster, also to a client without a session, and decides about changes of its own listing.
    STANDING(14),
    /// The node tells what it keeps on its Java heap.
    HEAP_USE(15),
    /// The node accepts streams of the frames of [CallCodec]. Bit 9 stood for the frames of 0.3.0, and stays unused.
    STREAMS(16),
    /// The node accepts side queue pairs, and opens leases on them.
    SIDE_PAIRS(17),
    /// The node keeps a provisional roster, and says whether a name is its own.
    INTRODUCTIONS(18),
    /// The resident engine takes long entries, long batches, scans, queries without a handle, and calls that wait, also for memory.
    COMPLETE_CALLS(19),
    /// The node takes a free lock for a client.
    LOCKS(20),
    /// The node extends leases on request, and accepts a stream for renewals.
    RENEWALS(21),
    /// The node gives views of its heaps to readers on its host.
    VIEWS(22),
    /// The node tells who holds a lock.
    LOCK_HOLDERS(23),
    /// The resident engine removes the expired entries of its maps by itself.
    EXPIRY(24),
    /// The node opens, creates and destroys a structure by one request, and its engine promises handles.
    LOOKUPS(26),
    /// The resident engine parks requests, and the node accepts a stream for them.
    PARKING(28),
    /// The resident engine clears a map, reads or claims the key of a cache in one call, and tells or keeps an entry's remaining life.
    COMPOUND_CALLS(29),
    /// The node is volatile, and its engine runs the machine of holds for its locks.
    HOLDS(30),
    /// The resident engine runs sorted maps, priority queues, graphs and objects.
    MACHINES(32);

    private final int bit;

    Feature(int bit) {
        this.bit = bit;
    }

    /// The private data of a node.
    public static byte[] encode(boolean isDurable, boolean hasEngine, boolean isSoftware) {
        BitSet bits = new BitSet();
        for (Feature feature : values()) {
            bits.set(feature.bit, switch (feature) {
                case REPLICATION -> isDurable;
                case RESIDENT, COMPLETE_CALLS, EXPIRY, LOOKUPS, PARKING, COMPOUND_CALLS -> hasEngine;
                case HOLDS -> hasEngine && !isDurable;
                case STREAMS -> isSoftware;
                case MACHINES -> hasEngine;
                case VIEWS -> hasEngine && isSoftware;
                default -> true;
            });
        }
        return bits.toByteArray();
    }

    /// The features that a node offers by `privateData`.
    public static Set<Feature> decode(byte[] privateData) {
        BitSet bits = BitSet.valueOf(privateData);
        Set<Feature> offered = EnumSet.noneOf(Feature.class);
        for (Feature feature : values()) {
            if (bits.get(feature.bit)) {
                offered.add(feature);
            }
        }
        return offered;
    }
}
