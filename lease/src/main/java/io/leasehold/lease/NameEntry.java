package io.leasehold.lease;

/// A heap or named memory, as [Session#names] lists it.
///
/// @param kind [AccessPolicy.Kind#HEAP] or [AccessPolicy.Kind#NAMED]
/// @param name by which the session opens it
/// @param bytes how much of the nodes' memory it takes, whether it uses that or not
public record NameEntry(AccessPolicy.Kind kind, String name, long bytes) {
}
