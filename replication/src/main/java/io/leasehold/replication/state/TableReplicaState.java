package io.leasehold.replication.state;

/// Holds a structure whose rows lie in the node's memory, where clients read them one-sidedly.
abstract sealed class TableReplicaState extends ReplicaState permits MapReplicaState, QueueReplicaState, MemoryReplicaState {
    final Rows rows;

    TableReplicaState(Entry.Attach origin, Tables tables) {
        super(origin);
        rows = new Rows(tables, origin.spec(), origin.seed());
    }

    @Override
    public String heap() {
        return rows.heap();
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

    @Override
    void destroy() {
        rows.destroy();
    }
}
