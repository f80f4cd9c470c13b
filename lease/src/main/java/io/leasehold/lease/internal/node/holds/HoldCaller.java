package io.leasehold.lease.internal.node.holds;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.grant.Permissions;
import io.leasehold.lease.internal.resident.ResidentHolds;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Represents a session to the machine of holds. The lock of its [HoldDesk] guards it.
final class HoldCaller implements ResidentHolds.Client {
    final NodeSession session;
    private final Permissions permissions;
    private final boolean isPolicyConcurrent;
    private final long nodeBytes;
    /// The locks on which the control thread has to ask the policy, and its decisions. Each serves one acquisition.
    private final Set<String> asked = new HashSet<>();
    private final Map<String, Boolean> decided = new HashMap<>();
    boolean hasUsedOwnLocks;

    HoldCaller(NodeSession session, AccessPolicy policy, long nodeBytes) {
        this.session = session;
        permissions = new Permissions(policy);
        isPolicyConcurrent = policy.isConcurrent();
        this.nodeBytes = nodeBytes;
    }

    @Override
    public String principal() {
        return session.principal;
    }

    @Override
    public @Nullable Boolean mayHold(String name) {
        if (isPolicyConcurrent) {
            return isAllowed(name);
        }
        Boolean decision = decided.remove(name);
        if (decision == null && asked.size() < HoldDesk.QUESTIONS_MAX) {
            asked.add(name);
        }
        return decision;
    }

    /// Only the control thread calls it.
    void askPolicy() {
        if (decided.size() >= HoldDesk.QUESTIONS_MAX) {
            forgetDecisions();
        }
        asked.forEach(name -> decided.put(name, isAllowed(name)));
        asked.clear();
    }

    /// A call that was withdrawn leaves its decision behind.
    void forgetDecisions() {
        decided.clear();
    }

    private boolean isAllowed(String name) {
        return permissions.mayCallUpdates(session, new AccessPolicy.Target(AccessPolicy.Kind.NAMED, ReservedNames.LOCK_PREFIX + name));
    }

    @Override
    public boolean isEntitled(String name) {
        return session.admission.getAsBoolean() && isAllowed(name);
    }

    @Override
    public long claimsMax() {
        return session.account.claimsMax(nodeBytes);
    }

    @Override
    public void charge(int change) {
        session.account.addClaims(change);
    }
}
