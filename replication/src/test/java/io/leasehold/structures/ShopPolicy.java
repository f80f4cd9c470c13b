package io.leasehold.structures;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Quota;
import java.util.Set;

/// Lets the principal `reader` only read, and gives `shop` a quota of 4 MiB.
final class ShopPolicy implements AccessPolicy {
    @Override
    public boolean allows(String principal, Target target, Set<AccessRight> rights) {
        return !principal.equals("reader") || !rights.contains(AccessRight.WRITE);
    }

    @Override
    public Quota quota(String principal) {
        return principal.equals("shop") ? new Quota(4 << 20, 10, 1000) : Quota.UNLIMITED;
    }
}
