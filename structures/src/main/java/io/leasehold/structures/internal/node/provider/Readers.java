package io.leasehold.structures.internal.node.provider;

import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ReaderMemory;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.memory.Pool;
import io.leasehold.structures.internal.node.Service;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Runs the queries of a hot structure side by side. It has no readers until queries have waited for each other, and then one for each
/// thread that comes at the same time. Any thread may [read][#tryRead], and the rest needs the engine's locks.
final class Readers {
    private static final int WAITS_MIN = 64;
    private static final int READERS_MAX = 32;
    /// The places of threads must lie in different cache lines.
    private static final int PLACES = 256;
    /// The longest block of a call, and the tables for a batch.
    private static final int READER_BYTES = 80 << 10;

    private final ResidentMemory memory;
    private final Charge charge;
    private volatile @Nullable Pool<Reader> idle;
    private volatile boolean isShort;
    private int waits;
    private int count;

    private record Reader(ReaderMemory memory, Service service) {
    }

    Readers(ResidentMemory memory) {
        this.memory = memory;
        charge = memory.payer().charge(Purpose.BOOKKEEPING, "");
    }

    boolean isInUse() {
        return idle != null;
    }

    /// Notes a query that has needed the locks.
    void noteQuery(Service service) {
        boolean isWanted = count == 0 ? memory.hasWaited() && ++waits >= WAITS_MIN : isShort;
        if (!isWanted || count == READERS_MAX || !service.hasReaders() || !memory.payer().mayStore(READER_BYTES)) {
            return;
        }
        Pool<Reader> pool = idle != null ? idle : new Pool<>(PLACES);
        ReaderMemory view = memory.newReader();
        pool.give(new Reader(view, service.newReader(view)));
        charge.set((long) ++count * READER_BYTES);
        idle = pool;
        isShort = false;
    }

    /// Appends the status and the results, or returns false.
    boolean tryRead(ByteBuffer operations, GrowingBuffer response) {
        Pool<Reader> pool = idle;
        Reader reader = pool == null ? null : pool.take();
        if (pool == null || reader == null) {
            isShort = true;
            return false;
        }
        try {
            reader.memory.begin();
            response.room(1).put(StructureCalls.DONE);
            reader.service.serve(operations, false, 0, response);
            return reader.memory.isValid();
        } catch (RuntimeException _) {
            // With the locks the engine finds out whether the fault is real.
            return false;
        } finally {
            pool.give(reader);
        }
    }

    void close() {
        charge.close();
    }
}
