package io.leasehold.replication.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.LeaderElection;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/// Sets up Ratis, where its defaults do not suit a node.
final class RatisSettings {
    /// A leader puts no more than this into an entry, apart from headers.
    static final int ENTRY_BYTES = 1 << 20;
    static final int SEGMENT_BYTES = 4 << 20;
    /// Beyond so many closed ones, Ratis drops the entries that it has applied and sent.
    static final int CACHED_SEGMENTS = 1;
    private static final Duration HURRIED_MIN = Duration.ofMillis(20);
    private static final Duration HURRIED_MAX = Duration.ofMillis(200);

    static {
        // Without a reporter Ratis registers each metric with JMX, which holds up a start and a new leader.
        MetricRegistries.global().addReporterRegistration(_ -> { }, _ -> { });
    }

    private RatisSettings() {
    }

    static RaftProperties of(Path groups, Timeouts timeouts) {
        RaftProperties properties = new RaftProperties();
        properties.set(RaftConfigKeys.Rpc.TYPE_KEY, Transport.Type.class.getName());
        RaftServerConfigKeys.setStorageDir(properties, List.of(groups.toFile()));
        Rpc.setTimeoutMin(properties, of(timeouts.election()));
        Rpc.setTimeoutMax(properties, of(timeouts.electionMax()));
        hurry(properties, timeouts, true);
        // A node that was paused goes on, however long that took.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(36_500, TimeUnit.DAYS));
        // A leader that has lost its majority may be the only node that can lead when that returns.
        LeaderElection.setLeaderStepDownWaitTime(properties, of(timeouts.election().multipliedBy(2)));
        // A group of one replica moves by replacing its majority, which is safe because Ratis changes members by joint consensus.
        LeaderElection.setMemberMajorityAdd(properties, true);
        // The groups keep the answers to retries themselves.
        RaftServerConfigKeys.RetryCache.setExpiryTime(properties, of(Duration.ofSeconds(1)));
        setLog(properties);
        return properties;
    }

    /// Sets the election timeout of the replicas that have had no leader yet, which Ratis reads anew each time. A new group has no leader
    /// to wait for, and the pre-vote keeps a node that returns from disturbing one. But a candidate also waits only so long for votes, and
    /// on slow disks would never get them.
    static void hurry(RaftProperties properties, Timeouts timeouts, boolean isHurried) {
        Rpc.setFirstElectionTimeoutMin(properties, of(HURRIED_MIN));
        Rpc.setFirstElectionTimeoutMax(properties, of(isHurried ? HURRIED_MAX : timeouts.electionMax()));
    }

    private static void setLog(RaftProperties properties) {
        // Otherwise each commit is a further entry. It only lets a member apply its log before it has heard from a leader.
        Log.setLogMetadataEnabled(properties, false);
        // RaftRpcHandler passes one append at a time. Ratis would otherwise chain them, through the common pool and another.
        Log.setAppendEntriesComposeEnabled(properties, false);
        // Each snapshot shrinks the log, as far as its schedule says.
        Log.setPurgeGap(properties, 1);
        // A node has several groups, each with buffers and a cache of its own.
        Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(2L * ENTRY_BYTES));
        Log.setWriteBufferSize(properties, SizeInBytes.valueOf(2L * ENTRY_BYTES + Long.BYTES));
        Log.Appender.setSnapshotChunkSizeMax(properties, SizeInBytes.valueOf(ENTRY_BYTES));
        Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(SEGMENT_BYTES));
        // Each election syncs so many zeroes, and each scrub reads them.
        Log.setPreallocatedSize(properties, SizeInBytes.valueOf(ENTRY_BYTES / 8));
        Log.setSegmentCacheNumMax(properties, CACHED_SEGMENTS);
    }

    private static TimeDuration of(Duration time) {
        return TimeDuration.valueOf(time.toMillis(), TimeUnit.MILLISECONDS);
    }
}
