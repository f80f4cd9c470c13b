package io.leasehold.structures.internal.node.work;

import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.work.WorkRoot;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.node.Service;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.work.WorkOperation;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;

/// Runs a [WorkState] in a node's resident engine, by the node's monotonic clock. A call has one [WorkOperation], or changes the settings:
/// `128:u8 capacity:i64 visibilityMicros:i64 maxDeliveries:i32`, with 0 for one that stays.
public final class WorkService implements Service {
    private final ResidentMemory memory;
    private final WorkState state;
    private final Charge charge;
    private final long startNanos;

    public WorkService(ResidentMemory memory) {
        this.memory = memory;
        byte[] root = new byte[WorkRoot.BYTES];
        memory.read(memory.root(), root, 0, root.length);
        startNanos = memory.nanos();
        charge = memory.payer().charge(Purpose.JOBS, memory.name());
        // Ids start at the node's clock, so that they differ from those of an earlier queue of this name. No queue takes one job per
        // nanosecond, so the ids cannot overtake the clock.
        state = new WorkState(WorkRoot.decode(memory.name(), MemorySegment.ofArray(root)), startNanos & (Long.MAX_VALUE >> 1));
        memory.chores().own(WorkRoot.readyWord(memory.root(), false));
        memory.chores().own(WorkRoot.readyWord(memory.root(), true));
    }

    @Override
    public void serve(ByteBuffer operations, boolean mayWrite, GrowingBuffer results) {
        if (mayWrite && operations.hasRemaining() && operations.get(operations.position()) == StructureCalls.CONFIGURE_WORK) {
            configure(operations.position(operations.position() + 1));
            return;
        }
        WorkOperation operation = decode(operations);
        if (!mayWrite && !operation.isQuery()) {
            throw new Declined("a query must not change the queue");
        }
        long growthBytes = WorkState.growthBytes(operation);
        if (growthBytes > 0 && memory.payer().budget().isMakingWay()) {
            throw new Declined("caches are still making way for earlier jobs");
        }
        advance();
        boolean isFull = growthBytes > 0 && (!memory.payer().mayStore(growthBytes) || charge.bytes() >= memory.limitBytes());
        WorkResult result = isFull ? new WorkResult.Full(false) : state.apply(operation);
        publish();
        byte[] encoded = result.encode();
        results.room(encoded.length).put(encoded);
    }

    private void advance() {
        state.advance(TimeUnit.NANOSECONDS.toMicros(memory.nanos() - startNanos));
        state.followCurrentRules();
    }

    private void publish() {
        charge.set(state.sizeBytes());
        memory.setWord(WorkRoot.readyWord(memory.root(), false), state.readyMicros(false));
        memory.setWord(WorkRoot.readyWord(memory.root(), true), state.readyMicros(true));
        memory.chores().announce();
    }

    private void configure(ByteBuffer stated) {
        WorkShape next;
        try {
            next = new WorkShape.Wanted(state.shape().codec(), stated.getLong(), stated.getLong(), stated.getInt()).or(state.shape());
        } catch (IllegalArgumentException e) {
            throw new Declined("the settings are malformed: " + e.getMessage());
        }
        WorkRoot.change(memory, next);
        advance();
        state.configure(next);
        publish();
    }

    private static WorkOperation decode(ByteBuffer operations) {
        try {
            return Decoder.read(operations, WorkOperation::decode);
        } catch (IllegalArgumentException e) {
            throw new Declined("the operation is malformed: " + e.getMessage());
        }
    }

    @Override
    public boolean isStateful() {
        return true;
    }

    @Override
    public void close() {
        charge.close();
    }
}
