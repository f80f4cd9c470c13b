package io.leasehold.rdma.internal.stream;

/// A device for which Linux counts each registration against `RLIMIT_MEMLOCK`, even one of pages that are locked already.
public interface PinningDevice {
    /// The most that the process may have registered at once, or [Long#MAX_VALUE].
    long lockableBytes();
}
