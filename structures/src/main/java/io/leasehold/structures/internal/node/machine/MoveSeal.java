package io.leasehold.structures.internal.node.machine;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.structures.internal.protocol.call.DeclineCodec;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Keeps a machine unchanged while a client copies it to another node, and afterwards says where it is. Only the engine uses it.
///
/// A seal lapses unless its client extends it, and only an unbroken one lets that client name the copy as the machine's successor. That
/// step is the whole move: until then no client can find the copy, and from then on this machine runs nothing.
final class MoveSeal {
    private static final long TERM_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final LongSupplier clock;
    private boolean isHeld;
    private long move;
    private long endNanos;
    /// The word of the catalogue that leads to the successor; 0 for none.
    private long destination;

    MoveSeal(LongSupplier clock) {
        this.clock = clock;
    }

    private boolean isSealed() {
        isHeld = isHeld && clock.getAsLong() - endNanos < 0;
        return isHeld;
    }

    /// Declines a call that cannot run here now.
    void admit(boolean isChange) {
        if (destination != 0) {
            throw DeclineCodec.movedTo(destination);
        }
        if (isChange && isSealed()) {
            throw Declined.busy("it is moving to another node");
        }
    }

    /// Seals the machine, or extends the seal; false if that has lapsed.
    boolean hold(long id, boolean isNew) {
        admit(isNew);
        if (!isNew && !isOf(id)) {
            return false;
        }
        isHeld = true;
        move = id;
        endNanos = clock.getAsLong() + TERM_NANOS;
        return true;
    }

    private boolean isOf(long id) {
        return isSealed() && move == id;
    }

    /// The move that has sealed it last.
    long lastMove() {
        return move;
    }

    /// Ends the seal, and with it the machine unless `word` is 0; false if it has lapsed.
    boolean end(long id, long word) {
        if (!isOf(id)) {
            return false;
        }
        isHeld = false;
        destination = word;
        return true;
    }
}
