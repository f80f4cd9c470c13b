package io.leasehold.structures.internal.node.cache;

import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.lease.internal.time.TimerQueue;
import io.leasehold.lease.internal.time.TimerQueue.Timer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/// Knows when the entries of a managed map expire, by the hashes of their keys. It has the node remove each when it is due.
/// Not thread-safe.
final class ExpiryIndex {
    /// A timer, its hash, and their entry and place in the table.
    static final int ENTRY_BYTES = 112;

    /// What the queue takes for each tick at which an entry is due.
    private static final int TICK_BYTES = 64;
    /// Entries that are due within this time go together.
    private static final long TICK_NANOS = 100_000_000;
    private static final long RETRY_NANOS = 500_000_000;
    /// The map serves nobody while a chore removes so many.
    private static final int STEP = 256;

    private final ResidentMemory memory;
    private final Charge charge;
    private final LongConsumer remove;
    private final Runnable chore = this::removeDue;
    private Map<Long, Timer<Long>> timers = new HashMap<>();
    private long countedBytes;
    private int peak;
    private final TimerQueue<Long> timerQueue = new TimerQueue<>();
    private List<Long> due = new ArrayList<>();
    private boolean isScheduled;
    private long scheduledNanos;

    /// @param remove removes the entry with a hash if it has expired, or throws [Declined]
    ExpiryIndex(ResidentMemory memory, Charge charge, LongConsumer remove) {
        this.memory = memory;
        this.charge = charge;
        this.remove = remove;
    }

    boolean has(long hash) {
        return timers.containsKey(hash);
    }

    /// @param expiry 0 for never
    void set(long hash, long expiry) {
        if (expiry == 0) {
            forget(hash);
            return;
        }
        long tickNanos = Math.ceilDiv(expiry, TICK_NANOS) * TICK_NANOS;
        timerQueue.set(timers.computeIfAbsent(hash, Timer::new), tickNanos);
        recount();
        schedule(tickNanos);
    }

    void forget(long hash) {
        Timer<Long> timer = timers.isEmpty() ? null : timers.remove(hash);
        if (timer != null) {
            timerQueue.cancel(timer);
            recount();
        }
    }

    private void recount() {
        long bytes = (long) timers.size() * ENTRY_BYTES + (long) timerQueue.deadlines() * TICK_BYTES;
        if (bytes != countedBytes) {
            charge.add(bytes - countedBytes);
            countedBytes = bytes;
            peak = Math.max(peak, timers.size());
        }
        if (timers.size() < peak / 4) {
            // A table never shrinks.
            timers = new HashMap<>(timers);
            peak = timers.size();
        }
    }

    private void schedule(long nanos) {
        if (!isScheduled || nanos - scheduledNanos < 0) {
            isScheduled = true;
            scheduledNanos = nanos;
            memory.chores().runAt(nanos, chore);
        }
    }

    /// The node runs it again after a failure.
    private void removeDue() {
        if (due.isEmpty()) {
            due = new ArrayList<>();
            timerQueue.expire(memory.nanos(), due);
            // The earliest comes first.
            Collections.reverse(due);
        }
        for (int i = 0; i < STEP && !due.isEmpty(); i++) {
            memory.pause();
            removeIfDue(due.removeLast());
        }
        isScheduled = false;
        if (!due.isEmpty()) {
            schedule(memory.nanos());
        } else if (timerQueue.nextNanos() != Long.MAX_VALUE) {
            schedule(timerQueue.nextNanos());
        }
    }

    private void removeIfDue(long hash) {
        Timer<Long> timer = timers.get(hash);
        if (timer != null && !timer.isSet()) {
            try {
                remove.accept(hash);
                forget(hash);
            } catch (Declined _) {
                // A client is splitting its subtable, or has damaged its block. That must not hold up the others.
                timerQueue.set(timer, memory.nanos() + RETRY_NANOS);
            }
        }
    }
}
