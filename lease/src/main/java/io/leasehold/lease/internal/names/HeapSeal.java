package io.leasehold.lease.internal.names;

/// Keeps a [piece][ReservedNames#piece] read-only for all clients. It lapses if this process pauses, and its methods then fail with
/// `LeaseConflictException`.
public interface HeapSeal extends AutoCloseable {
    /// Destroys the heap, and in the same step swaps a word in the root of the heap `table` at its node.
    void forward(String table, long offset, long expected, long word);

    /// Destroys the heap.
    void discard();

    /// Lets clients write again, if the heap is still there.
    @Override
    void close();
}
