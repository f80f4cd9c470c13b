package io.leasehold.lease.internal.node;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.holds.HoldDesk;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.function.LongSupplier;

/// Gives a lock of the machine of holds its memory when a client looks for that. So clients of all releases list, describe and destroy it
/// as they do a leased lock. The holder pays for the memory, and [UnusedLocks] frees it. Only the control thread uses this class.
record ShownLocks(MemoryDesk desk, HoldDesk holds, int node, LongSupplier random) {
    private static final String ENTRY_PREFIX = entryOf("");

    private static String entryOf(String lock) {
        return ReservedNames.entryOf(new AccessPolicy.Target(AccessPolicy.Kind.NAMED, ReservedNames.LOCK_PREFIX + lock));
    }

    void showAll() {
        holds.names(false).forEach(lock -> show(lock, false));
        holds.names(true).forEach(lock -> show(lock, true));
    }

    /// @param name of any named memory
    void show(String name) {
        if (name.startsWith(ReservedNames.LOCK_PREFIX)) {
            show(name.substring(ReservedNames.LOCK_PREFIX.length()), false);
        } else if (name.startsWith(ENTRY_PREFIX)) {
            show(name.substring(ENTRY_PREFIX.length()), true);
        }
    }

    private void show(String lock, boolean isOfCluster) {
        String name = ReservedNames.LOCK_PREFIX + lock;
        NodeSession payer = desk.findNamed(isOfCluster ? entryOf(lock) : name) == null ? holds.firstOf(lock, isOfCluster) : null;
        try {
            if (payer != null && isOfCluster) {
                showInCluster(lock, payer);
            } else if (payer != null) {
                Allocation _ = desk.createFor(payer.account, name, ReservedNames.LOCK_BYTES);
            }
        } catch (RefusedException _) {
            // The lock excludes others without its memory too.
        }
    }

    private void showInCluster(String lock, NodeSession payer) throws RefusedException {
        long word = ReservedNames.newWord(node, random.getAsLong());
        Allocation part =
                desk.createFor(payer.account, ReservedNames.local(ReservedNames.LOCK_PREFIX + lock, word), ReservedNames.LOCK_BYTES);
        try {
            Allocation entry = desk.createFor(payer.account, entryOf(lock), ReservedNames.ENTRY_BYTES);
            desk.memory().setWord(entry, 0, word);
            desk.memory().setWord(entry, ReservedNames.ENTRY_AGREED_AT, word);
        } catch (RefusedException e) {
            desk.freeName(part);
            throw e;
        }
    }
}
