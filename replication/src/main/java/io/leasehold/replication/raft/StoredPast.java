package io.leasehold.replication.raft;

import io.leasehold.replication.disk.SnapshotFile;
import io.leasehold.replication.state.GroupPast;
import io.leasehold.replication.state.GroupStateMachine;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.jspecify.annotations.Nullable;

/// The snapshot and the log of a replica that runs, up to the entry `lastIndex`.
record StoredPast(@Nullable SingleFileSnapshotInfo snapshot, RaftLog log, long lastIndex, BooleanSupplier isClosed) implements GroupPast {
    @Override
    public long snapshotIndex() {
        return snapshot == null ? -1 : snapshot.getIndex();
    }

    @Override
    public void replay(GroupStateMachine machine) throws IOException {
        if (snapshot != null) {
            SnapshotFile.read(snapshot.getFile().getPath(), machine::load);
        }
        for (long index = snapshotIndex() + 1; index <= lastIndex; index++) {
            if (isClosed.getAsBoolean()) {
                throw new CancellationException("the replica is closing");
            }
            LogEntryProto logged = log.get(index);
            if (logged == null) {
                throw new IOException("a snapshot from the leader has replaced entry " + index);
            }
            LogReplay.apply(logged, machine);
        }
    }
}
