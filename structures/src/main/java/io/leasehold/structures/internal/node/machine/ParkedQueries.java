package io.leasehold.structures.internal.node.machine;

import io.leasehold.lease.internal.parking.ParkedRequests;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Holds the queries that wait for the [progress][io.leasehold.structures.internal.object.Machine#progress] of an unreplicated machine.
/// The thread that makes it writes their responses, and equal queries share one. Only the engine uses it.
final class ParkedQueries {
    private static final List<Boolean> ALL = List.of(true);
    private static final byte[] ASK_AGAIN = MachineService.responseOf(new NodeAnswer.Unsure());

    private final ResidentMemory memory;
    private final VolatileMachine machine;
    private final ParkedRequests<Boolean, ByteBuffer, byte[]> parked = new ParkedRequests<>();
    private final Runnable completion = this::complete;
    /// What all that wait have seen.
    private long progress;

    ParkedQueries(ResidentMemory memory, VolatileMachine machine) {
        this.memory = memory;
        this.machine = machine;
    }

    /// Returns the response to a query as soon as the machine's progress is not `seen`.
    CompletableFuture<byte[]> park(long seen, byte[] query, long waitNanos) {
        if (!machine.isBounded || query.length > StructureCalls.ENTRY_BYTES_MAX) {
            throw new Declined("the machine has no such query that waits");
        }
        if (seen != machine.progress()) {
            return CompletableFuture.completedFuture(respond(query));
        }
        progress = seen;
        return parked.park(ByteBuffer.wrap(query), ALL, waitNanos, ASK_AGAIN);
    }

    private byte[] respond(byte[] query) {
        return MachineService.responseOf(machine.runHere(query, false));
    }

    /// Follows each call that may have changed the machine, begun to restore it, or moved it away.
    void noteChange() {
        if (!parked.isEmpty() && machine.progress() != progress) {
            memory.whenDone(completion);
        }
    }

    @SuppressWarnings("ByteBufferBackingArray") // Each wraps a whole array.
    private void complete() {
        Map<ByteBuffer, byte[]> responses = new HashMap<>();
        for (ParkedRequests.Parked<ByteBuffer, byte[]> one : parked.under(true)) {
            one.response().complete(responses.computeIfAbsent(one.request(), query -> respond(query.array())));
        }
    }
}
