package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Serves the walks over a queue's elements: the pages of an iteration, and the search for an encoding. Not thread-safe.
final class ResidentSearch {
    private final ResidentLook look;
    private final ElementCopier copier;
    private final ResidentChanges changes;
    // What the present walk has met.
    private int count;
    private long bytes;
    private @Nullable ElementPlace found;

    ResidentSearch(ResidentLook look, ElementCopier copier, ResidentChanges changes) {
        this.look = look;
        this.copier = copier;
        this.changes = changes;
    }

    /// Runs `Page`.
    void page(ByteBuffer operation, GrowingBuffer results) {
        int start = results.bytes().position();
        look.putPlace(results);
        count = 0;
        look.walk(operation.getLong(), operation.getInt(), operation.get() != 0, place -> {
            boolean fits = count++ < StructureCalls.BATCH_MAX && results.bytes().position() - start < QueueProtocol.RESULTS_FULL_BYTES;
            if (fits) {
                copier.putEntry(place, results);
            }
            return fits;
        });
        int end = results.bytes().position();
        results.bytes().position(start);
        look.putPlace(results);
        results.bytes().position(end);
    }

    /// Runs `Find`, or `RemoveEqual` if it `removes`.
    void find(ByteBuffer operation, boolean removes, GrowingBuffer results) {
        long tag = removes ? operation.getLong() : 0;
        long segment = operation.getLong();
        int position = operation.getInt();
        int length = StructureCalls.skipBytes(operation);
        byte[] wanted = StructureCalls.arrayOf(operation);
        bytes = 0;
        found = null;
        look.walk(segment, position, false, place -> {
            if (bytes >= QueueProtocol.ELEMENT_BYTES_MAX) {
                return false;
            }
            bytes += copier.block().select(place) + Memory.GRANULE;
            found = copier.block().isElement(wanted, operation.position() - length, length) ? place : null;
            return found == null;
        });
        results.room(1).put((byte) (found != null ? 1 : 0));
        look.putPlace(results);
        if (removes && found != null) {
            ResidentChanges.requireWon(changes.remove(tag, found.segment(), found.position(), found.hold()));
        }
    }
}
