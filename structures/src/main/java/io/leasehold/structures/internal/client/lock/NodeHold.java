package io.leasehold.structures.internal.client.lock;

import io.leasehold.structures.internal.client.holds.Hold;

/// Represents a hold that one volatile node has granted.
interface NodeHold extends Hold {
    /// Whether the node has said that it knew of no cluster when the hold began.
    boolean hasFoundNodeAlone();
}
