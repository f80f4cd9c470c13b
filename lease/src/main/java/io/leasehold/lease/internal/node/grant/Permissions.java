package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessPolicy.Kind;
import io.leasehold.lease.AccessPolicy.Target;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.protocol.AccessBits;
import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlMessage.Acquire;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// Turns a request into the question that the node asks its [AccessPolicy]. Only the control thread uses it.
public final class Permissions {
    private static final System.Logger LOG = System.getLogger(Permissions.class.getName());
    private static final Set<AccessRight> READ = Set.of(AccessRight.READ);
    private static final Set<AccessRight> WRITE = Set.of(AccessRight.WRITE);
    private static final int READ_AND_ATOMIC = AccessBits.mask(Set.of(AccessRight.READ, AccessRight.ATOMIC));

    private final AccessPolicy policy;

    public Permissions(AccessPolicy policy) {
        this.policy = policy;
    }

    public void checkMayOpen(NodeSession session, Kind kind, String name) throws RefusedException {
        check(session, new Target(kind, name), READ);
    }

    public void checkMayChange(NodeSession session, Kind kind, String name) throws RefusedException {
        check(session, new Target(kind, name), WRITE);
    }

    public boolean mayOpen(NodeSession session, Target target) {
        return allows(session, target, READ);
    }

    /// The caller has checked that the session may change it.
    public void checkMayDestroy(NodeSession session, Target target) throws RefusedException {
        if (!ask(() -> policy.allowsDestroying(session.principal, target))) {
            throw new RefusedException(Reason.NOT_PERMITTED, "the node's policy does not allow '" + session.principal + "' to destroy "
                    + target.kind() + " '" + target.name() + "'");
        }
    }

    public boolean mayChange(NodeSession session, Target target) {
        return allows(session, target, WRITE);
    }

    /// Whether a resident engine may change a heap for the session, which takes the rights that a one-sided client needs.
    public boolean mayCallUpdates(NodeSession session, Target target) {
        return allows(session, target, EnumSet.allOf(AccessRight.class));
    }

    public void checkMayLease(NodeSession session, Target target, Acquire acquire) throws RefusedException {
        check(session, target, rightsFor(target, acquire));
    }

    void checkMayGrant(PendingGrant grant) throws RefusedException {
        Target target = grant.space.use().target();
        check(grant.session, target, rightsFor(target, grant.terms.access(), grant.terms.mode() == LeaseMode.EXCLUSIVE));
    }

    public void checkMayCall(NodeSession session, Target target, int access) throws RefusedException {
        check(session, target, rightsFor(target, access, false));
    }

    /// Clients without `Feature.IDENTITY` lease a structure's index and the catalogue with ATOMIC even to read them. If such a client
    /// may not write, it gets READ alone instead of a refusal: it goes on reading, and the device refuses its atomics.
    public Acquire narrowForOldReader(NodeSession session, Target target, Acquire acquire) {
        boolean isIndexLease = acquire.access() == READ_AND_ATOMIC && (acquire.wholeChunk() || isCatalogueEntry(target));
        return isIndexLease && !allows(session, target, rightsFor(target, acquire)) ? acquire.withAccess(AccessBits.mask(READ)) : acquire;
    }

    private static Set<AccessRight> rightsFor(Target target, Acquire acquire) {
        return rightsFor(target, acquire.access(), acquire.mode() == LeaseMode.EXCLUSIVE);
    }

    /// An exclusive lease keeps others from writing, and one atomic can remove an entry of a structure or a name of the cluster. So
    /// both need WRITE. On other named memory ATOMIC is a right of its own, for counters and locks.
    private static Set<AccessRight> rightsFor(Target target, int access, boolean isExclusive) {
        Set<AccessRight> rights = EnumSet.allOf(AccessRight.class);
        rights.removeIf(right -> !AccessBits.allows(access, right));
        boolean changesStructure = rights.contains(AccessRight.ATOMIC) && (target.kind() == Kind.HEAP || isCatalogueEntry(target));
        if (changesStructure || isExclusive) {
            rights.add(AccessRight.WRITE);
        }
        return rights;
    }

    private static boolean isCatalogueEntry(Target target) {
        return target.kind() == Kind.NAMED && target.name().startsWith(ControlCodec.CATALOGUE_PREFIX);
    }

    private void check(NodeSession session, Target target, Set<AccessRight> rights) throws RefusedException {
        if (!allows(session, target, rights)) {
            throw new RefusedException(Reason.NOT_PERMITTED, "the node's policy does not allow '" + session.principal + "' "
                    + rights + " on " + target.kind() + " '" + target.name() + "'");
        }
    }

    private boolean allows(NodeSession session, Target target, Set<AccessRight> rights) {
        return ask(() -> policy.allows(session.principal, target, Set.copyOf(rights)));
    }

    private static boolean ask(BooleanSupplier question) {
        try {
            return question.getAsBoolean();
        } catch (RuntimeException | Error e) {
            // A client chooses the names that the policy sees, so a failure of the policy must concern that client alone.
            LOG.log(System.Logger.Level.WARNING, "the access policy failed; the request is refused", e);
            return false;
        }
    }
}
