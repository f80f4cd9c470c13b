package io.leasehold.lease.internal.node;

import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.time.TimerQueue;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Frees the locks that no client holds or awaits. Only the control thread uses it.
///
/// New memory begins with the token that the machine of holds has for its name, which exceeds those of all freed locks. A lock whose token
/// lies ahead of the node's wall clock stays, or one client could push the tokens of all locks into the future.
final class UnusedLocks {
    /// A lock that is taken again within this time is not created again. The pause doubles with each look that has to leave it.
    private static final long PAUSE_MIN_NANOS = 250_000_000;
    private static final long PAUSE_MAX_NANOS = 32_000_000_000L;

    private final MemoryDesk desk;
    private final TimerQueue<Runnable> timerQueue;
    private final LongSupplier clock;
    private final InstantSource wallClock;
    private final Map<Allocation, TimerQueue.Timer<Runnable>> timers = new HashMap<>();

    UnusedLocks(MemoryDesk desk, TimerQueue<Runnable> timerQueue, LongSupplier clock, InstantSource wallClock) {
        this.desk = desk;
        this.timerQueue = timerQueue;
        this.clock = clock;
        this.wallClock = wallClock;
    }

    void opened(Allocation space, boolean isNew) {
        if (ReservedNames.isLock(space.target().name(), space.lengthBytes())) {
            if (isNew) {
                desk.holds().withLastToken(space, token -> desk.memory().setWord(space, 0, token));
            }
            lookLater(space, PAUSE_MIN_NANOS);
        }
    }

    private void lookLater(Allocation lock, long pauseNanos) {
        TimerQueue.Timer<Runnable> timer = new TimerQueue.Timer<>(() -> look(lock, pauseNanos));
        Optional.ofNullable(timers.put(lock, timer)).ifPresent(timerQueue::cancel);
        timerQueue.set(timer, clock.getAsLong() + pauseNanos);
    }

    private void look(Allocation lock, long pauseNanos) {
        timers.remove(lock);
        if (!desk.exists(lock.identity())) {
            return;
        }
        Optional<Allocation> entry = entryOf(lock);
        boolean isUsed = lock.isLeased() || desk.holds().isClaimed(lock) || entry.filter(Allocation::isLeased).isPresent();
        // A program's own memory may have such a name, and a client of 0.2.0 expects its locks to stay.
        boolean isMarked = desk.memory().word(lock, Long.BYTES) == ReservedNames.LOCK_MARK;
        long token = desk.memory().firstWord(lock);
        if (!isUsed && isMarked && token / 1000 <= wallClock.millis()) {
            entry.ifPresent(desk::freeName);
            desk.freeName(lock);
        } else if (isUsed || isMarked || pauseNanos < PAUSE_MAX_NANOS) {
            lookLater(lock, Math.min(PAUSE_MAX_NANOS, 2 * pauseNanos));
        }
    }

    /// The entry that leads to a cluster's lock. Both lie at the node that has the catalogue.
    private Optional<Allocation> entryOf(Allocation lock) {
        String name = ReservedNames.programsName(lock.target());
        return desk.findFreeableEntry(ReservedNames.CATALOGUE_PREFIX + "named memory/" + name)
                .filter(entry -> ReservedNames.local(name, desk.memory().firstWord(entry)).equals(lock.target().name()));
    }
}
