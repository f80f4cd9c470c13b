package io.leasehold.structures.internal.node.provider;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.turns.Precedence;
import io.leasehold.structures.internal.turns.RootTurns;

/// Keeps the [turns][RootTurns] of the handles that call an engine beside one-sided writers. One thread at a time uses it.
final class ResidentTurns {
    private final ResidentMemory memory;
    private final long address;
    private final RootTurns turns;

    /// @param address of the word
    ResidentTurns(ResidentMemory memory, long address) {
        this.memory = memory;
        this.address = address;
        turns = new RootTurns((expected, desired) -> memory.compareAndSet(address, expected, desired), memory::nanos);
    }

    /// Comes before a write.
    ///
    /// @throws Declined if it is another's turn at `key`
    void admit(long key, long handle) {
        if (turns.mustWait(key, handle, memory.word(address))) {
            throw Declined.busy(Precedence.REFUSAL);
        }
    }

    /// Comes before the write that follows from the comparison, since nothing may fail after that.
    void noteWin(long key, long handle) {
        turns.noteWin(key, handle);
    }

    void noteLoss(long key, long handle, long expectation) {
        turns.noteLoss(key, handle, expectation);
    }
}
