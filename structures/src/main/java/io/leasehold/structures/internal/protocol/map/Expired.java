package io.leasehold.structures.internal.protocol.map;

/// Tells what a removal of expired entries has seen of a subtable.
public record Expired(int depth, int entries, int removed) {
}
