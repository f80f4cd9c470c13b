package io.leasehold.replication.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.structures.internal.replicated.Checkups;
import io.leasehold.structures.internal.replicated.Peers;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Chooses the node that a group is handed to. Ratis asks only that it has the log, but it serves nobody until it has applied that.
final class Successors {
    private static final int POLLS = 10;

    private Successors() {
    }

    /// The first of `candidates` that has applied entry `index` and has been well for a while.
    ///
    /// @param wait for a follower to hear of the last commit, and for each of its responses
    static Optional<Integer> choose(Peers peers, int group, List<Integer> candidates, long index, Duration wait) {
        List<Integer> left = candidates.stream()
                .filter(node -> Checkups.of(peers, node, wait).filter(Answer.Health::isSettled).isPresent()).toList();
        for (int poll = 0; poll < POLLS && !left.isEmpty(); poll++) {
            for (int node : left) {
                if (peers.describe(node, wait).stream().flatMap(status -> status.replicas().stream())
                        .anyMatch(replica -> replica.group() == group && replica.applied() >= index)) {
                    return Optional.of(node);
                }
            }
            Uninterruptibles.sleepUninterruptibly(wait.dividedBy(POLLS));
        }
        return Optional.empty();
    }
}
