package io.leasehold.structures.internal.node.map;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.protocol.map.Expired;

/// Has the node remove the expired entries of a map without an index of them, and finish the splits and merges of dead clients.
///
/// A *pass* walks through all subtables, in short turns. The next pass begins at the earliest expiry time that this one has met or that a
/// call has written since, and there is none without such a time. It leaves the janitor's words in the root to the clients: each side
/// removes an entry by a CAS of its slot, so neither has to wait for the other. Not thread-safe, except for [#hasWork].
public final class ResidentJanitor {
    /// The map serves nobody while a turn looks at so many slots, or at one longer subtable.
    private static final int SLOTS_PER_TURN = 8192;
    private static final long PAUSE_NANOS = 1_000_000_000;
    /// The next turn follows without a pause if more than this part of the entries had expired.
    private static final int BACKLOG_PART = 10;
    private static final int POSITIONS = 1 << HashBits.DEPTH_MAX;

    private final ResidentMemory memory;
    private final ResidentMap map;
    private volatile boolean isScheduled;
    private long scheduledNanos;
    private boolean isInPass;
    /// The [position][HashBits#position] at which the pass goes on.
    private int position;
    private boolean needsPass;
    private long earliestNanos;

    public ResidentJanitor(ResidentMemory memory, ResidentMap map) {
        this.memory = memory;
        this.map = map;
    }

    /// Whether a turn is to come.
    public boolean hasWork() {
        return isScheduled;
    }

    /// Notes that an entry expires at `nanos`.
    public void note(long nanos) {
        if (!needsPass || nanos - earliestNanos < 0) {
            needsPass = true;
            earliestNanos = nanos;
            if (!isInPass && (!isScheduled || nextPassNanos() - scheduledNanos < 0)) {
                schedule(nextPassNanos());
            }
        }
    }

    /// Begins a pass now, or after the present one. It runs within a chore.
    public void inspect() {
        if (isInPass) {
            note(memory.nanos());
        } else {
            turn();
        }
    }

    private long nextPassNanos() {
        long soonestNanos = memory.nanos() + PAUSE_NANOS;
        return earliestNanos - soonestNanos > 0 ? earliestNanos : soonestNanos;
    }

    private void schedule(long nanos) {
        isScheduled = true;
        scheduledNanos = nanos;
        memory.chores().runAt(nanos, () -> {
            // An inspection may have done the work meanwhile.
            if (isScheduled) {
                turn();
            }
        });
    }

    private void turn() {
        if (!isInPass) {
            isInPass = true;
            needsPass = false;
            position = 0;
        }
        boolean hasBacklog = false;
        try {
            hasBacklog = clean();
        } catch (Declined _) {
            // The heap is being sealed, or a subtable cannot be read. The next turn begins at the same place.
        } finally {
            scheduleNext(hasBacklog);
        }
    }

    private void scheduleNext(boolean hasBacklog) {
        if (position < POSITIONS) {
            schedule(memory.nanos() + (hasBacklog ? 0 : PAUSE_NANOS));
            return;
        }
        isInPass = false;
        if (needsPass) {
            schedule(nextPassNanos());
        } else {
            isScheduled = false;
        }
        memory.chores().rest();
    }

    /// Cleans the subtables of one turn, and returns whether the next turn should follow at once.
    private boolean clean() {
        long nowNanos = memory.nanos();
        int slotsEach = map.root().shape().slots();
        int entries = 0;
        int removed = 0;
        int slots = 0;
        do {
            memory.pause();
            Expired expired = map.expire(HashBits.position(position), expiry -> isPast(expiry, nowNanos));
            if (2 * expired.removed() >= memory.atomicsMax()) {
                // It has stopped within the subtable.
                return true;
            }
            if (map.hasMetResize()) {
                note(nowNanos);
                map.finishResize();
            }
            map.mergeNowAndThen();
            entries += expired.entries();
            removed += expired.removed();
            slots += slotsEach;
            position = (position | ((POSITIONS >> expired.depth()) - 1)) + 1;
        } while (position < POSITIONS && slots + slotsEach <= SLOTS_PER_TURN);
        return removed * BACKLOG_PART > entries;
    }

    /// It notes an expired entry too, because the CAS of its removal may lose against a client that only moves it.
    private boolean isPast(long expiry, long nowNanos) {
        if (expiry != 0) {
            note(expiry);
        }
        return expiry != 0 && nowNanos - expiry >= 0;
    }
}
