package io.leasehold.examples.faas;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The node's policy: a principal may do what it has been handed, with the memory that it has been handed, until that is withdrawn;
/// and the owner of it all may do everything.
///
/// A principal is a name that only its holder knows. Thread-safe.
public final class HandedRights implements AccessPolicy {
    private final String owner;
    /// By principal, then by the name of the memory.
    private final Map<String, Map<String, Set<AccessRight>>> handed = new ConcurrentHashMap<>();

    public HandedRights(String owner) {
        this.owner = owner;
    }

    /// Lets `principal` do what `rights` says, with the named memory in it, and nothing else.
    public void hand(String principal, Map<String, Set<AccessRight>> rights) {
        handed.put(principal, Map.copyOf(rights));
    }

    /// Lets `principal` get no lease any more; those that it has run to their end.
    public void withdraw(String principal) {
        handed.remove(principal);
    }

    @Override
    public boolean allows(String principal, Target target, Set<AccessRight> rights) {
        if (principal.equals(owner)) {
            return true;
        }
        return target.kind() == Kind.NAMED
                && handed.getOrDefault(principal, Map.of()).getOrDefault(target.name(), Set.of()).containsAll(rights);
    }

    @Override
    public boolean allowsDestroying(String principal, Target target) {
        return principal.equals(owner);
    }
}
