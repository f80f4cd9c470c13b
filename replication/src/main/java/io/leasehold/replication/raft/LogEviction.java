package io.leasehold.replication.raft;

import java.lang.System.Logger.Level;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;

/// Ends the thread by which Ratis evicts entries from a log's cache.
///
/// Ratis waits for that thread while it holds the log's lock to close it, and the thread takes the same lock whenever a term has begun. A
/// node that stopped just after a hand-over, as when all members stop for a backup, would therefore hang.
final class LogEviction {

    private LogEviction() {
    }

    /// For a log that is about to be closed. A version that lacks the private field ends the thread itself.
    static void end(RaftLog log) {
        try {
            ((AwaitToRun) Wakeup.field(log.getClass(), "cacheEviction").get(log)).close();
        } catch (ReflectiveOperationException | RuntimeException e) {
            System.getLogger(LogEviction.class.getName()).log(Level.WARNING, "this version of Ratis may hang when it closes a log: {0}", e);
        }
    }
}
