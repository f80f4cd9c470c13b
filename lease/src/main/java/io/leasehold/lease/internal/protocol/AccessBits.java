package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.AccessRight;
import io.leasehold.rdma.AccessFlag;
import java.util.Set;

/// Access rights as the verbs access flags that a request carries and that the node binds a window with.
public final class AccessBits {
    private static final int READ = AccessFlag.REMOTE_READ.bit();
    private static final int WRITE = AccessFlag.REMOTE_WRITE.bit();
    private static final int ATOMIC = AccessFlag.REMOTE_ATOMIC.bit();

    private AccessBits() {
    }

    /// The bits of `rights`.
    public static int mask(Set<AccessRight> rights) {
        int mask = 0;
        for (AccessRight right : rights) {
            mask |= bit(right);
        }
        return mask;
    }

    /// Whether `mask` holds `right`.
    public static boolean allows(int mask, AccessRight right) {
        return (mask & bit(right)) != 0;
    }

    // Every data operation calls this with a constant. The JIT folds comparisons, but not the table of an enum switch.
    private static int bit(AccessRight right) {
        return right == AccessRight.READ ? READ : right == AccessRight.WRITE ? WRITE : ATOMIC;
    }
}
