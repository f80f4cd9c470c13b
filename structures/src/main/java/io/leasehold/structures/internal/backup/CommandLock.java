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

/// Keeps commands apart that would spoil each other's work, by a lock of the cluster. Only one thread may use it.
///
/// A command goes on without the lock if the policy, a full node or one that is down withholds that. The command may be the cure, and an
/// earlier release has allowed it.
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

    /// Takes the turn unless it has it, also after a loss. Returns false if another command keeps it throughout the wait.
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

    /// Whether another command may have the turn, although this one has taken it.
    public boolean isLost() {
        return isTaken && !isKept.getAsBoolean();
    }

    /// Whether another command may have run since this one first took the turn.
    public boolean hasGaps() {
        return wasLost || isLacking || isLost();
    }

    /// Gives the turn up, if it has it.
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
