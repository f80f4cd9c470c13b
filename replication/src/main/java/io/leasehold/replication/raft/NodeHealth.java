package io.leasehold.replication.raft;

import java.util.Set;

/// Says what keeps a node from working at the moment.
///
/// @param stalledGroups those whose replicas do not apply their entries
public record NodeHealth(boolean isDiskHung, boolean isControlThreadHung, Set<Integer> stalledGroups) {
    public static final NodeHealth WELL = new NodeHealth(false, false, Set.of());

    boolean mayLead(int group) {
        return !isDiskHung && !isControlThreadHung && !stalledGroups.contains(group);
    }
}
