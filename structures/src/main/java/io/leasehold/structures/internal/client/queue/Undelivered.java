package io.leasehold.structures.internal.client.queue;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.HandleTimer;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/// Keeps the elements that a handle has taken for good, for a caller that could not be given them. Thread-safe.
///
/// The handle's next callers get them first. What none has fetched after a while goes back to the end of the queue, since the program may
/// have dropped the handle.
public final class Undelivered<E> {
    private static final Logger LOG = System.getLogger(Undelivered.class.getName());
    private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long PAUSE_MIN_NANOS = 1_000_000;
    private static final long PAUSE_MAX_NANOS = 100_000_000;

    private final Deque<E> elements = new ConcurrentLinkedDeque<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final ReentrantLock puttingBack = new ReentrantLock();
    private final String name;
    private final Predicate<E> offer;

    /// @param offer adds an element to the queue, unless that is full
    public Undelivered(String name, Predicate<E> offer) {
        this.name = name;
        this.offer = offer;
    }

    /// The caller may take any of them.
    public Deque<E> elements() {
        return elements;
    }

    public void addFirst(E element) {
        elements.addFirst(element);
        schedule();
    }

    public void addLast(E element) {
        elements.addLast(element);
        schedule();
    }

    private void schedule() {
        if (!elements.isEmpty() && isScheduled.compareAndSet(false, true)) {
            Future<?> _ = HandleTimer.after(KEEP_NANOS, () -> Threads.waiter("leasehold-put-back").start(() -> {
                boolean mayRetry = putBack();
                isScheduled.set(false);
                if (mayRetry) {
                    schedule();
                }
            }));
        }
    }

    /// Puts back as many as the queue takes, and returns whether it may take more later.
    private boolean putBack() {
        puttingBack.lock();
        try {
            for (E element = elements.poll(); element != null; element = elements.poll()) {
                boolean stays = true;
                try {
                    stays = !offer.test(element);
                    if (stays) {
                        break;
                    }
                } catch (RuntimeException e) {
                    LOG.log(Level.WARNING, "queue '" + name + "': could not put back an element that was taken and not delivered", e);
                    stays = !(e instanceof LeaseException failure && failure.effect() == LeaseException.Effect.UNKNOWN);
                    return !stays || (e instanceof LeaseException failure && failure.isRetryable());
                } finally {
                    if (stays) {
                        elements.addFirst(element);
                    }
                }
            }
            return true;
        } finally {
            puttingBack.unlock();
        }
    }

    /// Puts back all that the queue takes until the deadline.
    ///
    /// @throws OutcomeUnknownException if it has had to drop some
    public void close(RetryDeadline deadline) {
        for (int attempts = 0; putBack() && !elements.isEmpty() && !deadline.isOver(); attempts++) {
            deadline.pacing().backOff(attempts, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS);
        }
        int lost = elements.size();
        elements.clear();
        if (lost > 0) {
            throw OutcomeUnknownException.of("queue '" + name + "' is closed, but has lost " + lost
                    + " elements that were taken, were not delivered, and could not be put back", null);
        }
    }
}
