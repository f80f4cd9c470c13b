package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.RunBuffer;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;

/// Copies elements from their blocks into the results of a call. Not thread-safe.
record ElementCopier(RunBuffer block) {
    /// Results always have room for a shorter element.
    private static final int LONG_BYTES = 2 * StructureCalls.ENTRY_BYTES_MAX;

    /// Appends the element behind its length.
    void putBytes(ElementPlace place, GrowingBuffer results) {
        int bytes = select(place, results);
        block.putElement(results.room(Integer.BYTES + bytes).putInt(bytes));
    }

    /// Appends an entry of [QueueProtocol].
    void putEntry(ElementPlace place, GrowingBuffer results) {
        int bytes = select(place, results);
        ByteBuffer entry = results.room(ElementPlace.BYTES + Integer.BYTES + bytes);
        place.put(entry);
        block.putElement(entry.putInt(bytes));
    }

    private int select(ElementPlace place, GrowingBuffer results) {
        int bytes = block.select(place);
        if (bytes > QueueProtocol.ELEMENT_BYTES_MAX
                || (bytes > LONG_BYTES && !results.tryRoom(ElementPlace.BYTES + Integer.BYTES + bytes))) {
            throw new Declined("the element is too long for a call");
        }
        return bytes;
    }
}
