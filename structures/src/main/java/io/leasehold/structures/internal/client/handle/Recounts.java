package io.leasehold.structures.internal.client.handle;

import io.leasehold.lease.HeapWriter;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.HandleTimer;
import io.leasehold.structures.internal.client.memory.HeapMemory;
import io.leasehold.structures.internal.memory.Census;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.StaleAccess;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Makes the stored size of a structure right again after a writer has ended in the middle of a change. Thread-safe.
///
/// Only a [part][Census] in which no entry comes or goes can be counted exactly, so it tries again until it has met such a moment for each.
/// A paused writer looks like a dead one. So it corrects a difference only if that has outlasted all changes in flight, and then checks the
/// result in the same way.
///
/// Meanwhile it is registered as a writer. If the handle closes or its process dies, the node thus asks another client for a sweep.
final class Recounts {
    private static final System.Logger LOG = System.getLogger(Recounts.class.getName());
    private static final long PAUSE_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PAUSE_MAX_NANOS = TimeUnit.SECONDS.toNanos(5);
    /// The most rounds without an attempt to confirm a difference.
    private static final int SKIPS_MAX = 12;
    private static final int ATTEMPTS_PER_SKIP = 4;

    private final String name;
    private final AttachmentFactory origin;
    private final Function<Memory, @Nullable Census> censuses;
    private final BooleanSupplier outlastWriters;
    private final AtomicReference<@Nullable HeapWriter> registration = new AtomicReference<>();

    // Guarded by this.
    private @Nullable Future<?> next;
    private boolean isDemanded;
    private boolean isClosed;

    // Only the one round that runs uses these.
    /// The parts that are not known to be right; `null` for all.
    private @Nullable Set<Integer> doubtful;
    private List<Census.Tally> suspected = List.of();
    private int attempts;
    private int skips;
    private boolean mustOutlastWriters;

    /// @param outlastWriters returns whether all changes have ended that were in flight before it
    Recounts(String name, AttachmentFactory origin, Function<Memory, @Nullable Census> censuses, BooleanSupplier outlastWriters) {
        this.name = name;
        this.origin = origin;
        this.censuses = censuses;
        this.outlastWriters = outlastWriters;
    }

    synchronized void demand() {
        isDemanded = true;
        if (next == null) {
            schedule(0);
        }
    }

    private synchronized void schedule(long pauseNanos) {
        if (!isClosed) {
            next = HandleTimer.after(pauseNanos, () -> Threads.chore("leasehold-recount-" + name).start(() -> run(pauseNanos)));
        }
    }

    private void run(long pausedNanos) {
        synchronized (this) {
            if (isDemanded) {
                doubtful = null;
                attempts = 0;
            }
            isDemanded = false;
        }
        boolean isOver = true;
        try {
            isOver = tryRecount();
        } catch (LeaseException | StaleAccess | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "the recount of '" + name + "' failed", e);
            isOver = !(e instanceof StaleAccess || e instanceof OutcomeUnknownException
                    || (e instanceof LeaseException failure && failure.isRetryable()));
        } finally {
            conclude(isOver, Math.clamp(2 * pausedNanos, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS));
        }
    }

    private synchronized void conclude(boolean isOver, long pauseNanos) {
        if (isClosed) {
            handOver();
        } else if (isOver && !isDemanded) {
            next = null;
            unregister();
        } else {
            schedule(pauseNanos);
        }
    }

    /// Returns whether the size is right.
    private boolean tryRecount() {
        List<Census.Tally> earlier = suspected;
        suspected = count(List.of());
        // Each attempt costs the writers a sweep. So attempts grow rare, unless a part has stood still since the last round.
        if (!suspected.isEmpty() && (!Collections.disjoint(suspected, earlier) || ++skips > attempts / ATTEMPTS_PER_SKIP)) {
            skips = 0;
            attempts = Math.min(attempts + 1, SKIPS_MAX * ATTEMPTS_PER_SKIP);
            mustOutlastWriters = true;
            suspected = count(suspected);
        }
        return doubtful != null && doubtful.isEmpty();
    }

    /// Counts the doubtful parts, corrects those that are still as in `before`, and returns the other differences.
    private List<Census.Tally> count(List<Census.Tally> before) {
        if (mustOutlastWriters) {
            unregister();
            mustOutlastWriters = !outlastWriters.getAsBoolean();
        }
        try (HeapMemory memory = origin.attachForSweep()) {
            register(memory);
            Census census = mustOutlastWriters ? null : censuses.apply(memory);
            if (census == null) {
                return List.of();
            }
            Set<Integer> parts = doubtful == null ? census.parts() : doubtful;
            doubtful = parts;
            List<Census.Tally> differences = new ArrayList<>();
            for (Census.Tally tally : census.take(parts)) {
                if (tally.excess() == 0) {
                    parts.remove(tally.part());
                } else if (before.contains(tally)) {
                    mustOutlastWriters = true;
                    attempts = 0;
                    census.correct(tally);
                } else {
                    differences.add(tally);
                }
            }
            return List.copyOf(differences);
        }
    }

    private void register(HeapMemory memory) {
        if (registration.get() == null) {
            // It has no change in flight, so no sweep has to wait for it.
            HeapWriter writer = memory.rootHeap().writer(this::unregister);
            registration.set(writer);
            try {
                writer.register();
            } catch (RuntimeException e) {
                unregister();
                throw e;
            }
            if (registration.get() == null) {
                writer.close();
            }
        }
    }

    private void unregister() {
        HeapWriter writer = registration.getAndSet(null);
        if (writer != null) {
            writer.close();
        }
    }

    private void handOver() {
        HeapWriter writer = registration.getAndSet(null);
        if (writer != null) {
            writer.noteLeak();
            writer.close();
        }
    }

    synchronized void close() {
        isClosed = true;
        if (next != null) {
            next.cancel(false);
        }
        handOver();
    }
}
