package io.leasehold.structures.internal.client.handle;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeRestartedException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.memory.Census;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.Rejections;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides when a handle runs a [Sweep]: when a node asks for one, and when an operation lacks memory. Thread-safe.
final class Sweeps<E extends Engine<E>> {
    private static final System.Logger LOG = System.getLogger(Sweeps.class.getName());
    /// A full node costs a handle its leases at most once in this time.
    private static final long RELIEF_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    /// How long an operation that lacks memory waits for the sweep of another client.
    private static final long RIVAL_WAIT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long RIVAL_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    /// The pause after a failure that a retry will hardly cure.
    private static final long GIVE_UP_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String name;
    private final AttachmentFactory origin;
    private final Duration timeout;
    private final Recounts recounts;
    private final Runnable onNotice = this::startInBackground;
    private final AtomicBoolean isStarted = new AtomicBoolean();
    private final ReentrantLock sweeping = new ReentrantLock();
    /// `null` before the structure is open and after it is closed.
    private volatile @Nullable Supplier<E> engines;
    private volatile long notBeforeNanos;
    private volatile long relievedNanos;

    Sweeps(String name, AttachmentFactory origin, Duration timeout) {
        this.name = name;
        this.origin = origin;
        this.timeout = timeout;
        recounts = new Recounts(name, origin, this::censusOn, this::outlastWriters);
        notBeforeNanos = origin.pacing.clock().getAsLong();
        relievedNanos = notBeforeNanos - RELIEF_PAUSE_NANOS;
    }

    void start(Supplier<E> latestEngine) {
        engines = latestEngine;
    }

    void close() {
        engines = null;
        recounts.close();
    }

    /// Always the same object, since sessions hold it weakly.
    Runnable onNotice() {
        return onNotice;
    }

    private void startInBackground() {
        if (engines != null && origin.pacing.clock().getAsLong() - notBeforeNanos >= 0 && isStarted.compareAndSet(false, true)) {
            Threads.chore("leasehold-sweep-" + name).start(() -> {
                sweeping.lock();
                try {
                    sweep(false);
                } finally {
                    sweeping.unlock();
                    isStarted.set(false);
                }
            });
        }
    }

    /// Tries to free memory for an operation that lacks it.
    ///
    /// @param isOutdated whether the handle has let go of its memory since the operation began
    /// @param release has it let go
    /// @return whether the operation should run again
    boolean relieve(boolean isOutdated, Runnable release) {
        long arrivedNanos = origin.pacing.clock().getAsLong();
        // A function of the caller may be running inside an operation that a sweep waits for, so the wait is bounded.
        if (!Uninterruptibles.tryLockUninterruptibly(sweeping, timeout)) {
            return false;
        }
        try {
            if (arrivedNanos - relievedNanos < RELIEF_PAUSE_NANOS) {
                return isOutdated || relievedNanos - arrivedNanos > 0;
            }
            release.run();
            while (!sweep(true) && origin.pacing.clock().getAsLong() - arrivedNanos < RIVAL_WAIT_NANOS) {
                origin.pacing.pause(RIVAL_POLL_NANOS);
            }
            relievedNanos = origin.pacing.clock().getAsLong();
            return true;
        } finally {
            sweeping.unlock();
        }
    }

    private @Nullable Census censusOn(Memory memory) {
        Supplier<E> latest = engines;
        return latest == null ? null : latest.get().on(memory).census();
    }

    /// Sweeps, and returns whether all changes have ended that were in flight before.
    private boolean outlastWriters() {
        sweeping.lock();
        try {
            Supplier<E> latest = engines;
            if (latest == null) {
                return false;
            }
            Sweep<E> sweep = new Sweep<>(origin, latest.get(), timeout, () -> engines == null);
            return sweep.run(false, true) && sweep.hasCompleted();
        } finally {
            sweeping.unlock();
        }
    }

    /// Returns `false` if another client is sweeping.
    private boolean sweep(boolean isUrgent) {
        Supplier<E> latest = engines;
        if (latest == null) {
            return true;
        }
        try {
            E engine = latest.get();
            Sweep<E> sweep = new Sweep<>(origin, engine, timeout, () -> engines == null);
            boolean hasRun = sweep.run(isUrgent, false);
            if (sweep.hasCompleted() && sweep.hadGarbage() && engine.census() != null) {
                recounts.demand();
            }
            return hasRun;
        } catch (LeaseException | StaleAccess | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "the sweep of '" + name + "' failed; a later one does its work", e);
            boolean isLasting = Rejections.isOfPolicy(e) || e instanceof NodeRestartedException;
            notBeforeNanos = origin.pacing.clock().getAsLong() + (isLasting ? GIVE_UP_NANOS : RETRY_NANOS);
            return true;
        }
    }
}
