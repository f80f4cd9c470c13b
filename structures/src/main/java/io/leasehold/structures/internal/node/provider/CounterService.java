package io.leasehold.structures.internal.node.provider;

import com.google.common.base.Preconditions;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.counter.CounterRoot;
import io.leasehold.structures.internal.node.Service;
import io.leasehold.structures.internal.protocol.call.CounterProtocol;
import java.nio.ByteBuffer;

/// Runs the operations of [CounterProtocol], beside the atomics of one-sided clients.
record CounterService(ResidentMemory memory, ResidentTurns turns) implements Service {
    /// An operation that loses so many races is left to its client.
    private static final int ATTEMPTS_MAX = 32;

    CounterService {
        Preconditions.checkArgument(memory.word(memory.root()) == CounterRoot.FORMAT, "there is no counter here");
    }

    CounterService(ResidentMemory memory) {
        this(memory, new ResidentTurns(memory, memory.root() + CounterRoot.TURN_AT));
    }

    @Override
    public void serve(ByteBuffer operation, boolean mayWrite, long handle, GrowingBuffer results) {
        byte type = operation.get();
        long expected = operation.getLong();
        long operand = operation.getLong();
        if (!mayWrite && type != CounterProtocol.GET) {
            throw new Declined("a query must not write");
        }
        if (type != CounterProtocol.GET) {
            turns.admit(CounterRoot.TURN_KEY, handle);
        }
        long address = memory.root() + CounterRoot.VALUE_AT;
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            long previous = memory.word(address);
            long next = switch (type) {
                case CounterProtocol.GET -> previous;
                case CounterProtocol.ADD -> previous + operand;
                case CounterProtocol.SET -> operand;
                case CounterProtocol.SWAP -> previous == expected ? operand : previous;
                default -> throw new Declined("a counter has no such operation");
            };
            if (type == CounterProtocol.SWAP && previous == expected) {
                turns.noteWin(CounterRoot.TURN_KEY, handle);
            } else if (type == CounterProtocol.SWAP) {
                turns.noteLoss(CounterRoot.TURN_KEY, handle, expected);
            }
            if (next == previous || memory.compareAndSet(address, previous, next)) {
                results.room(Long.BYTES).putLong(previous);
                return;
            }
        }
        throw new Declined("other clients keep changing the counter");
    }
}
