package io.leasehold.lease.internal.resident;

/// Lets one thread read a heap without the engine's locks, and so beside a request. It declines all changes.
///
/// The node may reuse memory meanwhile, even for another heap. The reader must therefore read each block from its start, expect any bytes,
/// and show nobody what it has read unless that [is valid][#isValid()].
public interface ReaderMemory extends ResidentMemory {
    void begin();

    /// Whether all that it has read since it began was part of the structure then.
    boolean isValid();
}
