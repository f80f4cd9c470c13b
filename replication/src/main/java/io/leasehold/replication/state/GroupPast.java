package io.leasehold.replication.state;

import java.io.IOException;

/// What a replica's disk holds of how its state came about: the latest snapshot, and the entries that it has applied since.
public interface GroupPast {
    /// The last entry that the snapshot includes; -1 if there is no snapshot.
    long snapshotIndex();

    /// Has a new machine load the snapshot and apply the entries. Any thread may call it.
    void replay(GroupStateMachine machine) throws IOException;
}
