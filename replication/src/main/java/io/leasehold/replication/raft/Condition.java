package io.leasehold.replication.raft;

import java.util.Set;

/// What keeps a node from working at the moment.
///
/// @param stalledGroups those whose replicas do not apply their entries
public record Condition(boolean isDiskHung, boolean isControlThreadHung, Set<Integer> stalledGroups) {
    public static final Condition WELL = new Condition(false, false, Set.of());

    boolean mayLead(int group) {
        return !isDiskHung && !isControlThreadHung && !stalledGroups.contains(group);
    }
}
