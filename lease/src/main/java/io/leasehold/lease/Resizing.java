package io.leasehold.lease;

import io.leasehold.lease.internal.client.session.TargetIdentity;
import io.leasehold.lease.internal.time.SystemClock;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Supplier;

/// Gives named memory of one node another length: by a copy, which then takes its name.
final class Resizing {
    private static final int PIECE_BYTES = 1 << 20;
    private static final Duration TERM = Duration.ofMillis(500);

    private final Session part;
    private final Supplier<UUID> ids;

    Resizing(Session part, Supplier<UUID> ids) {
        this.part = part;
        this.ids = ids;
    }

    /// @return the memory at its new place, under the name that it has at the node
    NamedMemory resize(String name, long bytes, Duration patience) {
        long deadlineNanos = SystemClock.NANOS.getAsLong() + SystemClock.nanosOf(patience);
        Duration left = patience;
        while (true) {
            NamedMemory old = part.open(name);
            // Nobody else writes while it is copied, and whoever held it finds its lease ended afterwards.
            try (Lease from = acquireExclusive(old, left)) {
                return copy(old, bytes, from);
            } catch (NoSuchNameException e) {
                // Somebody else was faster.
                left = Duration.ofNanos(deadlineNanos - SystemClock.NANOS.getAsLong());
                if (left.isNegative()) {
                    throw new LeaseConflictException("other clients kept replacing '" + name + "' for " + patience + "; try again", e);
                }
            }
        }
    }

    private Lease acquireExclusive(NamedMemory memory, Duration patience) {
        return part.acquireUntimed(memory, LeaseRequest.write(memory.address(), memory.lengthBytes(), TERM)
                .withPatience(patience).withMaxLife(Duration.ofHours(1)).autoExtended());
    }

    private NamedMemory copy(NamedMemory old, long bytes, Lease from) {
        String unfinished = old.name() + "~" + Long.toHexString(ids.get().getMostSignificantBits());
        NamedMemory fresh = part.openOrCreate(unfinished, bytes);
        boolean isFinished = false;
        try (Lease to = acquireExclusive(fresh, Duration.ZERO)) {
            copy(from, to, Math.min(old.lengthBytes(), bytes));
            new NodeNames(part.core()).replace(unfinished, old.name(), from);
            isFinished = true;
        } finally {
            if (!isFinished) {
                discard(unfinished);
            }
        }
        return TargetIdentity.of(fresh).renamed(old.name()).handle(old.name(), false);
    }

    private static void copy(Lease from, Lease to, long bytes) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment piece = arena.allocate(Math.min(bytes, PIECE_BYTES), Long.BYTES);
            for (long at = 0; at < bytes; at += PIECE_BYTES) {
                MemorySegment now = piece.asSlice(0, Math.min(bytes - at, PIECE_BYTES));
                from.read(at, now);
                to.write(at, now);
            }
        }
    }

    private void discard(String name) {
        try {
            part.freeNamed(name);
        } catch (LeaseException _) {
            // What is in the way of the copy is told already.
        }
    }
}
