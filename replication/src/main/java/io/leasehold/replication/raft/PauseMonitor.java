package io.leasehold.replication.raft;

import java.lang.System.Logger.Level;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.JvmPauseMonitor;

/// Ends the thread by which Ratis deposes all leaders of a process that has been paused.
///
/// Such a step-down leaves the outcome of the entry in flight unknown, even in a group of one replica, and recurs under a tight CPU limit.
/// A leader that has really lost its followers finds that out from them.
final class PauseMonitor {

    private PauseMonitor() {
    }

    /// For a server that has started.
    static void end(RaftServer server) {
        try {
            ((JvmPauseMonitor) Wakeup.field(server.getClass(), "pauseMonitor").get(server)).stop();
        } catch (ReflectiveOperationException | RuntimeException e) {
            System.getLogger(PauseMonitor.class.getName()).log(Level.WARNING, "this version of Ratis steps down after a pause: {0}", e);
        }
    }
}
