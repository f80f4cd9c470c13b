package io.leasehold.replication.state;

import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.client.map.replicated.ReplicaTable;
import io.leasehold.structures.internal.node.map.ResidentRows;
import io.leasehold.structures.internal.retry.Pacing;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Reads and writes a [ReplicaTable] for the applier: through the resident engine where that can, and otherwise one-sidedly. Not
/// thread-safe, but any thread may use the [#reader()] and a [#scanner()].
final class TableWriter {
    private final ReplicaTable table;
    private final Supplier<ResidentRows> residents;
    private final ResidentRows resident;

    /// Creates the table; see [ReplicaTable#create].
    TableWriter(Session session, String heap, int seed, long expectedRows, Pacing pacing) {
        RemoteHeap created = session.openHeap(heap, ReplicaTable.ROOT_BYTES);
        table = ReplicaTable.create(session, created, seed, expectedRows, pacing);
        residents = () -> new ResidentRows(session, created, ReplicaTable.ROW_CODEC);
        resident = residents.get();
    }

    ReplicaTable reader() {
        return table;
    }

    /// Gives another thread its own way to the resident engine.
    ResidentRows scanner() {
        return residents.get();
    }

    byte @Nullable [] get(byte[] key) {
        return resident.tryGet(key) ? resident.found() : table.get(key);
    }

    /// Makes the next accesses to the first 256 of `keys` faster.
    void prefetch(List<byte[]> keys) {
        resident.prefetch(keys);
    }

    /// Replaces the row of `key` by what `change` makes of it, if the resident engine does that by itself. `change` returns its argument to
    /// keep the row. It may have run even if the result is false. Both buffers are views of arrays, and neither side keeps them.
    boolean tryUpdate(byte[] key, UnaryOperator<@Nullable ByteBuffer> change) {
        return resident.tryUpdate(key, change);
    }

    /// See [ResidentRows#tryAdd].
    boolean tryAdd(ByteBuffer key, ByteBuffer row, Runnable ifNew) {
        return resident.tryAdd(key, row, ifNew);
    }

    /// Stores each row under its key, or removes the key if the row is `null`. The keys must differ.
    void setAll(List<byte[]> keys, List<byte @Nullable []> rows) {
        int done = resident.setAll(keys, rows);
        if (done < keys.size()) {
            table.setAll(keys.subList(done, keys.size()), rows.subList(done, rows.size()));
        }
    }

    /// Ends a series of changes. The table's handle counts as a writer for those of the resident engine too, since the node compacts a
    /// table when its last writer has left.
    void endChanges() {
        resident.trim();
        if (resident.takeHasWritten()) {
            table.countAsWriter();
        }
    }
}
