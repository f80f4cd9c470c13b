package io.leasehold.lease;

import io.leasehold.lease.internal.client.control.SessionState.End;
import io.leasehold.lease.internal.client.session.HeldLease;
import java.util.Set;

/// The package-private operations of the API's classes that tests in other packages need.
public final class PackageAccess {
    private PackageAccess() {
    }

    /// Makes the node read its clock, which the test has moved.
    public static void tick(MemoryNode node) {
        node.tick();
    }

    /// Ends `session` as if its attempts to reconnect had run out.
    public static void giveUp(Session session) {
        session.core().end(End.UNREACHABLE, "the test gave the node up", null);
    }

    /// The rkey of `lease`.
    public static int key(Lease lease) {
        return lease.held.key(1);
    }

    /// The virtual address at the node of the first byte of `lease`.
    public static long remote(Lease lease) {
        return lease.held.session().remote(lease.address().offset());
    }

    /// A lease of the same session as `genuine` that passes the client's checks, although the node never granted it.
    public static Lease forge(Lease genuine, long remote, long lengthBytes, int key) {
        return new Lease(new HeldLease(genuine.held.session(), remote, lengthBytes, Set.of(AccessRight.values()), key));
    }
}
