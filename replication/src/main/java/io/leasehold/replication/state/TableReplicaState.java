package io.leasehold.replication.state;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Holds a structure whose rows lie in the node's memory, where clients read them one-sidedly.
abstract sealed class TableReplicaState extends ReplicaState permits MapReplicaState, QueueReplicaState, MemoryReplicaState {
    final Rows rows;

    TableReplicaState(Entry.Attach origin, Tables tables, long expectedRows) {
        super(origin);
        rows = new Rows(tables, origin.spec(), origin.seed(), expectedRows);
    }

    @Override
    public String heap() {
        return rows.heap();
    }

    @Override
    public Optional<List<byte[]>> fetch(List<byte[]> keys) {
        return rows.fetch(keys);
    }

    @Override
    public long storedBytes() {
        return rows.storedBytes();
    }

    @Override
    void flush() {
        rows.flush();
    }

    @Override
    Image capture() {
        return rows.capture();
    }

    /// Goes past the records of an image, of which only the last is empty.
    static void skipRecords(Supplier<byte[]> records) {
        while (records.get().length > 0) {
            // The rows do not matter.
        }
    }

    @Override
    void destroy() {
        rows.destroy();
    }
}
