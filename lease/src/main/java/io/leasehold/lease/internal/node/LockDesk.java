package io.leasehold.lease.internal.node;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.NodeMemory;
import io.leasehold.lease.internal.protocol.AccessBits;
import io.leasehold.lease.internal.protocol.ControlMessage.Acquire;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.ControlMessage.Identified;
import io.leasehold.lease.internal.protocol.ControlMessage.LeaseLock;
import io.leasehold.lease.internal.protocol.ControlMessage.LockLeased;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenNamed;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.LeaseMessage;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Takes free locks for the clients of 0.5.0, which saves them the round trips for two cells and the token. Only the control thread
/// uses it.
///
/// No client has a key to a lock without leases, so the node may write its words. Whoever comes later queues for the first cell.
final class LockDesk {
    private static final int RIGHTS = AccessBits.mask(Set.of(AccessRight.values()));

    private final MemoryDesk desk;
    private final LeaseDesk leases;
    private final InstantSource wallClock;
    private final LeaseMessage asked = new LeaseMessage();

    LockDesk(MemoryDesk desk, LeaseDesk leases, InstantSource wallClock) {
        this.desk = desk;
        this.leases = leases;
        this.wallClock = wallClock;
    }

    void serve(NodeSession session, long requestId, LeaseLock request, long nowNanos) {
        try {
            Identified opened = open(session, request);
            Allocation lock = allocationOf(opened);
            asked.set(requestId, new Acquire(lock.offset(), LockCells.CELL_BYTES, RIGHTS, LeaseMode.EXCLUSIVE, request.unitNanos(),
                    request.units(), request.maxLifeNanos(), 0, false));
            Runnable grant = () -> leases.grantAtOnce(session, asked, () -> raiseToken(lock, request.clientMicros()), nowNanos);
            if (lock.isLeased() || !desk.holds().ifFree(lock, grant)) {
                session.answer(requestId, opened);
            }
        } catch (RefusedException e) {
            session.answer(requestId, e.reply());
        }
    }

    private Allocation allocationOf(Identified opened) {
        return Objects.requireNonNull(desk.memory().at(opened.named().offset()));
    }

    private Identified open(NodeSession session, LeaseLock request) throws RefusedException {
        if (!ReservedNames.isLock(request.name(), ReservedNames.LOCK_BYTES)) {
            throw new RefusedException(Reason.BAD_REQUEST, "the name is none of a lock");
        }
        if (request.word() == 0) {
            return desk.identify(session, request.open());
        }
        try {
            return openInCluster(session, request);
        } catch (RefusedException _) {
            // The client's own lookup mends an entry that leads nowhere, learns that this node has left, or reports the refusal.
            throw new RefusedException(Reason.CONFLICT, "the client has to look the lock up");
        }
    }

    /// A lock's entry lies only at this node, so the node can follow it, or create the two as a client would.
    private Identified openInCluster(NodeSession session, LeaseLock request) throws RefusedException {
        OpenNamed entry = request.open();
        Allocation found = desk.lookUp(entry.name());
        if (found != null) {
            String local = ReservedNames.local(request.name(), desk.memory().firstWord(found));
            return desk.identify(session, new OpenNamed(local, ReservedNames.LOCK_BYTES, false));
        }
        String local = ReservedNames.local(request.name(), request.word());
        if (request.name().getBytes(StandardCharsets.UTF_8).length > ReservedNames.CLUSTER_NAME_BYTES_MAX
                || !ReservedNames.isLikePart(local) || desk.findNamed(local) != null) {
            throw new RefusedException(Reason.BAD_REQUEST, "a new lock of the cluster cannot have this name");
        }
        Identified lock = desk.identify(session, new OpenNamed(local, ReservedNames.LOCK_BYTES, true));
        try {
            Allocation made = allocationOf(desk.identify(session, entry));
            desk.memory().setWord(made, 0, request.word());
            desk.memory().setWord(made, ReservedNames.ENTRY_AGREED_AT, request.word());
            return lock;
        } catch (RefusedException e) {
            desk.freeName(allocationOf(lock));
            throw e;
        }
    }

    private Function<Granted, Reply> raiseToken(Allocation lock, long clientMicros) {
        NodeMemory memory = desk.memory();
        long token = LockCells.nextToken(memory.firstWord(lock), clientMicros, () -> TimeUnit.MILLISECONDS.toMicros(wallClock.millis()));
        memory.setWord(lock, 0, token);
        if (memory.word(lock, Long.BYTES) == 0) {
            memory.setWord(lock, Long.BYTES, ReservedNames.LOCK_MARK);
        }
        boolean hasPeers = desk.roster().hasPeers();
        return granted -> new LockLeased(lock.identity(), token, hasPeers, granted);
    }
}
