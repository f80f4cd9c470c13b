package io.leasehold.replication.raft;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.LeaderElection;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/// How Ratis is set up, where its defaults do not suit a node.
final class Settings {
    /// A leader puts no more than this into an entry, apart from headers.
    static final int ENTRY_BYTES = 1 << 20;
    static final int SEGMENT_BYTES = 4 << 20;
    // The JDK forgets the level of a logger that nobody refers to.
    private static final Logger RATIS_LOG = Logger.getLogger("org.apache.ratis");
    private static final List<Logger> DISK_LOGS = List.of(Logger.getLogger("org.apache.ratis.server.raftlog"),
            Logger.getLogger("org.apache.ratis.server.impl.StateMachineUpdater"));

    private Settings() {
    }

    /// Ratis logs each step, and a stack trace for each message that meets a dead or stopping node. Unless the program has set a level
    /// for it, only its failures to log and to apply are shown.
    static synchronized void quietenLog() {
        if (RATIS_LOG.getLevel() == null) {
            RATIS_LOG.setLevel(Level.OFF);
            DISK_LOGS.forEach(log -> log.setLevel(Level.SEVERE));
        }
    }

    static RaftProperties of(Path groups) {
        RaftProperties properties = new RaftProperties();
        properties.set(RaftConfigKeys.Rpc.TYPE_KEY, Transport.Type.class.getName());
        RaftServerConfigKeys.setStorageDir(properties, List.of(groups.toFile()));
        Rpc.setTimeoutMin(properties, millis(500));
        Rpc.setTimeoutMax(properties, millis(900));
        // A new group has no leader to wait for, and the pre-vote keeps a node that returns from disturbing one.
        Rpc.setFirstElectionTimeoutMin(properties, millis(20));
        Rpc.setFirstElectionTimeoutMax(properties, millis(200));
        // A node that was paused goes on, however long that took.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(36_500, TimeUnit.DAYS));
        // A leader that has lost its majority may be the only node that can lead when that returns.
        LeaderElection.setLeaderStepDownWaitTime(properties, millis(1000));
        // A group of one replica moves by replacing its majority.
        LeaderElection.setMemberMajorityAdd(properties, true);
        // The groups keep the answers to retries themselves.
        RaftServerConfigKeys.RetryCache.setExpiryTime(properties, millis(1000));
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 1);
        setLog(properties);
        return properties;
    }

    private static void setLog(RaftProperties properties) {
        // Otherwise each commit is a further entry, and each append waits a millisecond.
        Log.setLogMetadataEnabled(properties, false);
        Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
        // The replica orders appends itself, which saves a hand-off between threads.
        Log.setAppendEntriesComposeEnabled(properties, false);
        // A dead follower must not keep the log from shrinking, and one that lags a little should not need a snapshot.
        Log.setPurgeUptoSnapshotIndex(properties, true);
        Log.setPurgeGap(properties, 1);
        Log.setPurgePreservationLogNum(properties, 16);
        // A node has several groups, each with buffers and a cache of its own.
        Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(2L * ENTRY_BYTES));
        Log.setWriteBufferSize(properties, SizeInBytes.valueOf(2L * ENTRY_BYTES + Long.BYTES));
        Log.Appender.setSnapshotChunkSizeMax(properties, SizeInBytes.valueOf(ENTRY_BYTES));
        Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(SEGMENT_BYTES));
        Log.setPreallocatedSize(properties, SizeInBytes.valueOf(ENTRY_BYTES));
        Log.setSegmentCacheNumMax(properties, 2);
    }

    private static TimeDuration millis(long millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }
}
