package io.leasehold.structures.internal.backup;

import com.google.common.collect.Comparators;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Serialises administrative commands that would interfere with each other, by a lock of the cluster. Only one thread may use it.
///
/// A command goes on without the lock if the policy denies it, or its node is full or down. The command may be the remedy for that state,
/// and earlier releases ran it without a lock.
public final class CommandLock implements AutoCloseable {
    /// It outlasts the hold of a command that was killed.
    private static final Duration WAIT_MIN = Duration.ofSeconds(10);

    private final Lock lock;
    private final BooleanSupplier isKept;
    private final Duration wait;
    private final Runnable onWait;
    private final Consumer<LeaseException> onLack;
    private boolean isTaken;
    private boolean isLacking;
    private boolean wasLost;

    /// @param isKept whether this thread still holds the lock
    /// @param onWait runs before it waits for another command
    /// @param onLack is told once why there is no lock
    public CommandLock(Lock lock, BooleanSupplier isKept, Duration wait, Runnable onWait, Consumer<LeaseException> onLack) {
        this.lock = lock;
        this.isKept = isKept;
        this.wait = Comparators.max(wait, WAIT_MIN);
        this.onWait = onWait;
        this.onLack = onLack;
    }

    /// Takes the lock, unless this command still holds it. Returns false if another command holds it throughout the wait.
    public boolean take() {
        if (!isLost() && (isTaken || isLacking)) {
            return true;
        }
        wasLost |= isTaken;
        close();
        try {
            isTaken = lock.tryLock();
            if (!isTaken) {
                onWait.run();
                isTaken = lock.tryLock(wait.toNanos(), TimeUnit.NANOSECONDS);
            }
            return isTaken;
        } catch (AccessDeniedException | CapacityException | NodeUnavailableException e) {
            isLacking = true;
            onLack.accept(e);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for another command", e);
        }
    }

    /// Whether this command has taken the lock and lost it since, so that another command may hold it.
    public boolean isLost() {
        return isTaken && !isKept.getAsBoolean();
    }

    /// Whether another command may have run since this one first tried to take the lock.
    public boolean hasGaps() {
        return wasLost || isLacking || isLost();
    }

    /// Releases the lock, if this command has taken it.
    @Override
    public void close() {
        try {
            if (isTaken) {
                isTaken = false;
                lock.unlock();
            }
        } catch (LeaseException _) {
            // The hold has ended, or ends by itself.
        }
    }
}
