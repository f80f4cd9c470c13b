package io.leasehold.structures.internal.protocol.map;

/// Tells how far one call has cleared a map.
///
/// @param next the position at which the next call goes on, or [ScanPage#END]
/// @param removed how many entries it has removed
public record Cleared(int next, int removed) {
}
