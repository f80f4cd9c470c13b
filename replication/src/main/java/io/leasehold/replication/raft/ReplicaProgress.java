package io.leasehold.replication.raft;

import java.util.List;

/// Says how far a replica is at one moment.
///
/// @param flushing the last entry that its log has begun to sync
/// @param flushed the last that it has synced
/// @param isTermStored whether Ratis has written its term to the disk
/// @param damage a sentence for each damaged file
/// @param leader -1 if it knows of none, or Ratis has closed it
/// @param isInTerm whether it has applied an entry of its current term. Until then, even a leader does not know what is committed.
/// @param isVoter whether it counts towards its group's majority
public record ReplicaProgress(int group, long flushing, long flushed, long committed, long applied, boolean isTermStored,
        List<String> damage, int leader, boolean isInTerm, boolean isVoter) {
}
