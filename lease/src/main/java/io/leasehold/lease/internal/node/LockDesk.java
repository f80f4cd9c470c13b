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
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.LeaseMessage;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Takes free locks for clients, which saves them the round trips for two cells and the token. Only the control thread uses it.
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
            Allocation lock = openFree(session, request);
            asked.set(requestId, new Acquire(lock.offset(), LockCells.CELL_BYTES, RIGHTS, LeaseMode.EXCLUSIVE, request.unitNanos(),
                    request.units(), request.maxLifeNanos(), 0, false));
            leases.grantAtOnce(session, asked, () -> raiseToken(lock, request.clientMicros()), nowNanos);
        } catch (RefusedException e) {
            session.answer(requestId, e.reply());
        }
    }

    private Allocation openFree(NodeSession session, LeaseLock request) throws RefusedException {
        if (!ReservedNames.isLock(request.name(), ReservedNames.LOCK_BYTES)) {
            throw new RefusedException(Reason.BAD_REQUEST, "the name is none of a lock");
        }
        Identified opened = desk.identify(session, request.open());
        if (request.allocation() != 0 && request.allocation() != opened.allocation()) {
            throw new RefusedException(Reason.NO_SUCH_NAME, "allocation " + request.allocation() + " does not exist any more");
        }
        Allocation lock = Objects.requireNonNull(desk.memory().at(opened.named().offset()));
        if (lock.isLeased()) {
            throw new RefusedException(Reason.CONFLICT, "a client holds or awaits the lock");
        }
        return lock;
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
