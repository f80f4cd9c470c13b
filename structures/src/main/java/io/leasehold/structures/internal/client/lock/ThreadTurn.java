package io.leasehold.structures.internal.client.lock;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.HoldTimer;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Lets the threads of one handle of a lock take turns, in their order and reentrantly. It notices a thread that ends during its turn.
/// Thread-safe.
public final class ThreadTurn {
    private static final long WATCH_NANOS = 1_000_000_000;

    private final Semaphore free = new Semaphore(1, true);
    private final AtomicBoolean isWatched = new AtomicBoolean();
    private final Consumer<Thread> onAbandoned;
    private final BooleanSupplier isInUse;
    private volatile @Nullable Thread owner;
    /// Only the owner uses it.
    private int depth;

    /// @param onAbandoned gets an owner that has ended, once, and may block. The turn lasts until somebody [passes][#pass] it on.
    /// @param isInUse must not block. The watch ends with it, since an owner may outlive the application, whose classes a timer keeps.
    public ThreadTurn(Consumer<Thread> onAbandoned, BooleanSupplier isInUse) {
        this.isInUse = isInUse;
        this.onAbandoned = onAbandoned;
    }

    public void take() {
        if (!isOwn()) {
            free.acquireUninterruptibly();
        }
        enter();
    }

    public void takeInterruptibly() throws InterruptedException {
        boolean _ = tryTake(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    }

    public boolean tryTake() {
        boolean isTaken = isOwn() || free.tryAcquire();
        if (isTaken) {
            enter();
        }
        return isTaken;
    }

    public boolean tryTake(long time, TimeUnit unit) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        boolean isTaken = isOwn() || free.tryAcquire(time, unit);
        if (isTaken) {
            enter();
        }
        return isTaken;
    }

    private void enter() {
        depth = Math.incrementExact(depth);
        owner = Thread.currentThread();
        if (!isWatched.get() && isWatched.compareAndSet(false, true)) {
            watchLater();
        }
    }

    public boolean isOwn() {
        return Thread.currentThread().equals(owner);
    }

    /// How often the owner has taken it.
    public int depth() {
        return depth;
    }

    /// Undoes the owner's last take.
    public void leave() {
        if (--depth == 0) {
            pass();
        }
    }

    /// Ends the turn, however often it was taken.
    public void pass() {
        depth = 0;
        owner = null;
        free.release();
    }

    private void watchLater() {
        Future<?> _ = HoldTimer.after(WATCH_NANOS, () -> {
            isWatched.set(false);
            Thread watched = owner;
            // A thread may have left its turn and ended since `owner` was read.
            if (watched != null && !watched.isAlive() && watched.equals(owner)) {
                Threads.upkeep("leasehold-lock-abandoned").start(() -> onAbandoned.accept(watched));
            } else if (owner != null && isInUse.getAsBoolean() && isWatched.compareAndSet(false, true)) {
                watchLater();
            }
        });
    }
}
