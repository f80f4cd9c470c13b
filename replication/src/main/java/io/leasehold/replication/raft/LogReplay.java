package io.leasehold.replication.raft;

import io.leasehold.replication.disk.StoredGroup;
import io.leasehold.replication.state.Entry;
import io.leasehold.replication.state.GroupStateMachine;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/// Applies what a group has stored to a machine that is not its replica's.
public final class LogReplay {
    private LogReplay() {
    }

    /// Loads the snapshot and applies all entries, committed or not.
    public static void apply(StoredGroup stored, GroupStateMachine machine) throws IOException {
        stored.read(machine::load, logged -> apply(logged, machine));
    }

    static void apply(LogEntryProto logged, GroupStateMachine machine) {
        if (logged.hasStateMachineLogEntry()) {
            Entry entry = Entry.decode(logged.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
            if (entry.term() == logged.getTerm()) {
                machine.apply(entry, logged.getIndex());
            }
        }
    }
}
