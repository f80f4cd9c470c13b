package io.leasehold.lease.internal.resident;

import io.leasehold.lease.internal.ledger.Usage;
import java.util.function.BooleanSupplier;

/// Lets a resident engine work when no client calls it. A *chore* runs in place of a request, so it may use the engine and its
/// [ResidentMemory], and should be short. None runs while the heap moves, or after the engine's end. Thread-safe.
public interface Chores {
    /// Runs a chore on this thread, which must not be in an engine, and returns whether it has run to its end.
    boolean run(Runnable chore);

    /// Runs a chore when the node's clock has reached `nanos`, in place of the one that was to come.
    void runAt(long nanos, Runnable chore);

    /// Has the node take back the memory that the chores have freed, and end the engine if nothing needs it any more.
    void rest();

    /// As [ResidentMemory#tryReserve] for data, within a chore. Only this lets a chore's heap grow for data, by a short chunk.
    boolean tryReserveFresh(int lengthBytes);

    /// Completes the clients' waits for the words that the engine has just changed, which the node would otherwise find by polling.
    void announce();

    /// Promises that only the engine changes a word of the root, and [announces][#announce] each change. The node then does not poll it.
    void own(long address);

    /// Makes the heap that of a cache, which leaves memory to others, and gives chunks back when they need more.
    void beCache(Usage usage, Evacuator evacuator);

    /// Empties the chunks of a cache.
    interface Evacuator {
        /// Returns a chore that moves or evicts some of the blocks in a chunk each time, and says whether it has come to the end.
        ///
        /// @param lackingBytes how much the cache has to evict for all those blocks to fit elsewhere
        BooleanSupplier evacuate(long address, long lengthBytes, long lackingBytes);
    }
}
