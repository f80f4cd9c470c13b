package io.leasehold.structures.internal.protocol.map;

/// Says why the engine has lately declined a write. A client can remove the obstacle, since it may wait and the engine may not.
///
/// @param hash of a key whose subtable needs a split, or the end of one that a client has begun
/// @param fullSubtable its address if it needs a split; otherwise 0
public record DeclineReason(boolean lacksMemory, long hash, long fullSubtable) {
    public static final DeclineReason NO_MEMORY = new DeclineReason(true, 0, 0);
}
