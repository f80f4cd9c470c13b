package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.internal.node.fabric.Backing;
import io.leasehold.lease.internal.node.fabric.DataPath;
import io.leasehold.lease.internal.node.fabric.Grantee;
import io.leasehold.lease.internal.node.fabric.Opening;
import io.leasehold.lease.internal.node.fabric.RevokedKeys;
import io.leasehold.lease.internal.node.fabric.WordRow;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;

/// Keeps the extra rkeys that the leases of one session have on its side queue pairs. A memory window is bound to one queue pair, so each
/// rkey has its own `Opening`. A lease keeps its range until all its rkeys are invalid. The lock of the session's server thread guards this
/// class.
public final class SideKeys {
    /// One session must not take all that the node has.
    private static final int KEYS_MAX = 1024;

    private final NodeSession session;
    private final Semaphore nodeKeys;
    private final Map<NodeLease, List<Side>> byLease = new LinkedHashMap<>();
    private int count;

    /// An opening, with the session as its side queue pair shows it.
    private record Side(NodeSession session, DataPath active, Opening opening) implements Grantee {
        @Override
        public WordRow row() {
            return session.row;
        }

        @Override
        public RevokedKeys revokedKeys() {
            return session.revokedKeys;
        }

        @Override
        public boolean isActive() {
            return active.isUsable();
        }
    }

    SideKeys(NodeSession session, Semaphore nodeKeys) {
        this.session = session;
        this.nodeKeys = nodeKeys;
    }

    private Backing backing() {
        return session.partition.device.backing();
    }

    /// Returns the key of a live lease on `path`, and opens its range there unless it has one. No commit may be under way.
    public int open(NodeLease lease, DataPath path) throws RefusedException {
        for (Side known : byLease.getOrDefault(lease, List.of())) {
            if (known.active.equals(path)) {
                return keyOf(known);
            }
        }
        if (count == KEYS_MAX || !nodeKeys.tryAcquire()) {
            throw new RefusedException(Reason.OUT_OF_WINDOWS, "the node has no room for another key on a side queue pair");
        }
        Side side;
        try {
            side = new Side(session, path, backing().take(session));
        } catch (RefusedException | RuntimeException e) {
            nodeKeys.release();
            throw e;
        }
        count++;
        byLease.computeIfAbsent(lease, _ -> new ArrayList<>(1)).add(side);
        backing().open(side, side.opening, lease.offset(), lease.lengthBytes(), lease.terms.access());
        backing().run();
        return keyOf(side);
    }

    private static int keyOf(Side side) throws RefusedException {
        if (!side.opening.isOpen()) {
            throw new RefusedException(Reason.UNAVAILABLE, "the node's device did not open the range on the side queue pair");
        }
        return side.opening.key();
    }

    /// Closes the openings of a lease that is ending. It does so at once, since the completion queue is sized for one key of each lease.
    void close(NodeLease lease) {
        List<Side> sides = count == 0 ? null : byLease.get(lease);
        if (sides == null) {
            return;
        }
        for (Side side : sides) {
            if (lease.isRevoked && !session.ended && side.opening.isOpen()) {
                session.revokedKeys.add(side.opening.key(), lease.deadlineNanos(lease.units));
            }
            backing().close(side, side.opening);
        }
        backing().run();
    }

    /// Returns whether all side keys of a lease are dead. If not, the caller has to try again.
    boolean release(NodeLease lease) {
        List<Side> sides = count == 0 ? null : byLease.get(lease);
        if (sides == null) {
            return true;
        }
        sides.removeIf(this::release);
        if (sides.isEmpty()) {
            byLease.remove(lease);
        }
        return sides.isEmpty();
    }

    /// Fails a side queue pair, and then releases its keys, so that the client takes none of them for refused. One that the device keeps
    /// stays with its lease.
    public void drop(DataPath path) {
        path.abandon();
        byLease.values().forEach(sides -> sides.removeIf(side -> side.active.equals(path) && release(side)));
        byLease.values().removeIf(List::isEmpty);
    }

    private boolean release(Side side) {
        boolean isDead = backing().release(side.opening);
        if (isDead) {
            count--;
            nodeKeys.release();
        }
        return isDead;
    }
}
