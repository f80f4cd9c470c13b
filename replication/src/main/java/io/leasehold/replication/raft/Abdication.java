package io.leasehold.replication.raft;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import java.util.List;
import org.apache.ratis.server.leader.LogAppender;

/// Lets a leader step down without waiting for its senders. Thread-safe.
///
/// Ratis waits for their threads before the replica votes or follows, and for up to 5 s even holds the replica's lock. But a sender may
/// wait for a silent follower, for a sync or for that very lock. The wait protects nothing here: a sender that was told to stop drops the
/// append that it has built since, and [Transport] drops such a piece of a snapshot.
final class Abdication {
    /// By group. Guarded by this.
    private final ListMultimap<Integer, LogAppender> senders = ArrayListMultimap.create();

    synchronized void add(LogAppender sender) {
        List<LogAppender> ofGroup = senders.get(Names.group(sender.getServer().getMemberId().getGroupId()));
        // Ratis has stopped the earlier one, and does not wait for it.
        ofGroup.removeIf(earlier -> earlier.getFollowerId().equals(sender.getFollowerId()));
        ofGroup.add(sender);
    }

    /// Follows Ratis's order to stop. A replica that closes still waits, since its senders read its log.
    void complete(int group) {
        for (LogAppender sender : remove(group)) {
            if (sender.getServer().getInfo().isAlive()) {
                sender.stopAsync().complete(null);
            }
        }
    }

    private synchronized List<LogAppender> remove(int group) {
        return senders.removeAll(group);
    }
}
