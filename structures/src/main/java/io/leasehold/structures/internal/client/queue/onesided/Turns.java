package io.leasehold.structures.internal.client.queue.onesided;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.StaleAccess;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Sees that each client gets its turn at one end of a queue, where all of them change the same word and only the quickest succeeds:
/// a client behind a slow link could lose to one beside the memory for ever.
///
/// Who has lost many races in a row *asks*, by a word of the root: `micros:20 | tag:44`, 0 if nobody does. Everybody else looks at
/// that word now and then, and if somebody asks, makes a pause: until the asker has had its turn and takes the word back, or for so
/// many microseconds, which is longer than the asker needs; and longer each time that it was not enough. Whoever finds the same word
/// twice takes it away: the asker has died. A matter of manners only: nothing else depends on it. Thread-safe.
final class Turns {
    /// Races lost in a row, without a pause, before a client asks.
    static final int LOSSES = 8;
    /// Operations between two looks.
    static final int LOOKS_EVERY = 64;

    private static final int LOOKS_PER_PAUSE = 4;
    private static final int DOUBLINGS_MAX = 10;
    private static final int MICROS_SHIFT = 44;
    private static final long MICROS_MAX = (1L << Long.SIZE - MICROS_SHIFT) - 1;
    private static final long TAG_MASK = (1L << MICROS_SHIFT) - 1;

    private final Segments segments;
    private final long address;
    private final long timeoutNanos;
    private final AtomicInteger operations = new AtomicInteger();
    /// For whom a pause was made in vain.
    private volatile long seen;

    /// @param at where the word is in the root
    Turns(Segments segments, int at, long timeoutNanos) {
        this.segments = segments;
        address = segments.root(at);
        this.timeoutNanos = timeoutNanos;
    }

    /// Makes a pause if somebody has asked for one; one round trip for many calls.
    void give(Access access) {
        if (operations.incrementAndGet() % LOOKS_EVERY != 0) {
            return;
        }
        long asked = segments.read(access, address);
        if (asked == 0) {
            return;
        }
        long nanos = TimeUnit.MICROSECONDS.toNanos(asked >>> MICROS_SHIFT);
        for (int i = 0; i < LOOKS_PER_PAUSE; i++) {
            segments.memory.pause(nanos / LOOKS_PER_PAUSE);
            if (segments.read(access, address) != asked) {
                return;
            }
        }
        if (seen == asked) {
            change(access, asked, 0);
        }
        seen = asked;
    }

    /// Begins an operation.
    Race begin() {
        return new Race();
    }

    private boolean change(Access access, long from, long to) {
        int position = access.compareAndSwap(address, from, to);
        Segments.executeHarmless(access);
        boolean isMade = access.previous(position) == from;
        access.next();
        return isMade;
    }

    /// One operation's races. For one thread.
    final class Race {
        private final long begin = segments.memory.clock().getAsLong();
        private int losses;
        private long asked;

        /// Whether it has lost any.
        boolean hasLost() {
            return losses > 0;
        }

        /// Notes that another client was quicker.
        ///
        /// @throws LeaseConflictException if the operation's time is up
        void lose(Access access) {
            losses++;
            if (losses % LOSSES != 0) {
                return;
            }
            long passed = segments.memory.clock().getAsLong() - begin;
            if (passed > timeoutNanos) {
                throw LeaseConflictException.of("lost " + losses + " races for the end of the queue in "
                        + TimeUnit.NANOSECONDS.toMillis(passed) + " ms: too many clients put or take single elements", null);
            }
            // Time for two tries, then for four, and so on.
            long micros = (TimeUnit.NANOSECONDS.toMicros(passed / losses) + 1) << Math.min(losses / LOSSES, DOUBLINGS_MAX);
            long word = Math.min(micros, MICROS_MAX) << MICROS_SHIFT | segments.nextTag() & TAG_MASK;
            asked = change(access, asked, word) ? word : 0;
        }

        /// Takes back what it has asked for; the last thing that an operation does with its access.
        void end(Access access) {
            if (asked != 0) {
                try {
                    change(access, asked, 0);
                } catch (StaleAccess | LeaseException e) {
                    // Then the next to pause does.
                }
            }
        }
    }
}
