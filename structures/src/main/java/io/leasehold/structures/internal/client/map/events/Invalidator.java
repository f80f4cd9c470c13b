package io.leasehold.structures.internal.client.map.events;

import com.dynatrace.hash4j.hashing.Hasher64;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.map.state.NearEntries;
import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/// Keeps a near cache valid by the events of its partition. Reads drive it, so an idle handle costs nothing. Thread-safe.
public final class Invalidator {
    private static final System.Logger LOG = System.getLogger(Invalidator.class.getName());
    private static final long PAUSE_MIN_NANOS = 1_000_000;
    /// The node stops logging for readers that stay away for a minute.
    private static final long PAUSE_MAX_NANOS = 10_000_000_000L;

    private final Semaphore polling = new Semaphore(1);
    private volatile long polledNanos;
    private volatile boolean hasPolled;
    /// The permit guards it.
    private Position position = Position.NONE;

    public boolean isDue(NearEntries near) {
        return near.stalenessNanos() > 0
                && (!hasPolled || near.now() - polledNanos > Math.clamp(near.stalenessNanos() / 2, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS));
    }

    /// Reads the log to its end in the background, unless that is under way.
    public void poll(NearEntries near, Hasher64 hasher, Function<Position, EventPage> log) {
        if (polling.tryAcquire()) {
            polledNanos = near.now();
            hasPolled = true;
            Threads.upkeep("leasehold-near-cache").start(() -> {
                try {
                    readAll(near, hasher, log);
                } catch (LeaseException | IllegalStateException e) {
                    LOG.log(System.Logger.Level.DEBUG, "the entries of a near cache go stale for now", e);
                } finally {
                    polling.release();
                }
            });
        }
    }

    private void readAll(NearEntries near, Hasher64 hasher, Function<Position, EventPage> log) {
        EventPage page;
        do {
            long askedNanos = near.now();
            page = log.apply(position);
            // A restore from a backup can undo, without an event, a write that a read has seen since the last poll. It begins a new term.
            boolean isNewTerm = page.next().since().termId() != position.since().termId();
            position = page.next();
            page.events().forEach(event -> near.invalidate(hasher.hashBytesToLong(event.key())));
            if (page.isGap() || isNewTerm) {
                near.followFromNow();
            } else if (page.remaining() == 0) {
                near.confirm(askedNanos);
            }
        } while (page.remaining() > 0);
    }
}
