package io.leasehold.structures;

import io.leasehold.structures.internal.handle.Handle;
import io.leasehold.structures.internal.queue.QueueEngine;
import io.leasehold.structures.internal.queue.layout.ElementPlace;
import io.leasehold.structures.internal.queue.layout.QueueSlot;
import java.util.concurrent.locks.ReentrantLock;

/// An element that was received from a queue with [DeliveryMode#ACKNOWLEDGED] and is still in it, out of sight of other
/// consumers.
///
/// It has to be acknowledged when it has been dealt with. If nothing is said about it for the queue's visibility, it goes to
/// another consumer, and this one learns so by `false` from each method. A consumer that needs longer says so with [#renew()].
/// Thread-safe; each call costs two round trips.
///
/// @param <E> the elements
public final class Delivery<E> {
    private final E value;
    private final Handle<QueueEngine<E>> queue;
    private final ReentrantLock lock = new ReentrantLock();
    private ElementPlace place;
    private boolean isOver;

    Delivery(E value, ElementPlace place, Handle<QueueEngine<E>> queue) {
        this.value = value;
        this.place = place;
        this.queue = queue;
    }

    /// The element.
    public E value() {
        return value;
    }

    /// Takes the element out of the queue for good.
    ///
    /// @return whether it was still this consumer's: if not, another has received it or will
    /// @throws io.leasehold.lease.OutcomeUnknownException if the connection broke and it cannot be known: unless it was,
    ///     the element comes back
    public boolean acknowledge() {
        return settle(QueueSlot.TAKEN);
    }

    /// Gives the element back, for any consumer to receive at once. It has lost its place in the order.
    ///
    /// @return whether it was still this consumer's
    public boolean release() {
        return settle(QueueSlot.RELEASED);
    }

    /// Keeps the element for another visibility, from the beginning of this call.
    ///
    /// @return whether it was still this consumer's
    public boolean renew() {
        lock.lock();
        try {
            long claim = QueueSlot.hold(QueueSlot.CLAIMED, 1, queue.engine().nextTag());
            if (isOver || !change(claim)) {
                isOver = true;
                return false;
            }
            place = place.heldBy(claim);
            return true;
        } finally {
            lock.unlock();
        }
    }

    private boolean settle(int state) {
        lock.lock();
        try {
            if (isOver) {
                return false;
            }
            boolean isMine = change(QueueSlot.hold(state, 1, queue.engine().nextTag()));
            isOver = true;
            return isMine;
        } finally {
            lock.unlock();
        }
    }

    private boolean change(long hold) {
        return queue.call(engine -> engine.scan().change(place, hold));
    }

    @Override
    public String toString() {
        return "Delivery[" + value + "]";
    }
}
