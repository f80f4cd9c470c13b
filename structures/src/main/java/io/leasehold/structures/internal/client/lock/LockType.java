package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.structures.internal.client.type.Description;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.client.type.StructureType;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Recognises and destroys locks.
public record LockType(String name) implements StructureType {
    public static final LockType TYPE = new LockType("lock");

    @Override
    public Optional<Description> recognise(Session session, NamedMemory memory, Supplier<List<String>> namesAtNodes) {
        return Optional.of(memory.name()).filter(named -> ReservedNames.isLock(named, memory.lengthBytes()))
                .map(named -> Description.of(this, named.substring(ReservedNames.LOCK_PREFIX.length())));
    }

    @Override
    public void destroy(Opener opener, String lock) {
        boolean isReplicated = ClusterLocks.of(opener).map(locks -> locks.destroy(lock)).orElse(false);
        try {
            // Beside replicated locks, an unreplicated one is left over from 0.2.0, and not worth waiting for its node.
            opener.destroying(lock, isReplicated ? TimeLimit.fixed(Duration.ZERO) : TimeLimit.DEFAULT,
                    now -> now.freeNamed(ReservedNames.LOCK_PREFIX + lock));
        } catch (NoSuchNameException _) {
            // The node frees an unused lock at any time, which must not fail a program that tidies up after itself.
        } catch (NodeUnavailableException | OutcomeUnknownException e) {
            if (!isReplicated) {
                throw e;
            }
        }
    }
}
