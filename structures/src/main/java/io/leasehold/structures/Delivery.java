package io.leasehold.structures;

import io.leasehold.lease.internal.resident.RenewalMark;
import io.leasehold.structures.internal.client.queue.QueueStore;
import io.leasehold.structures.internal.client.queue.path.Taken;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/// An element that was received from a queue with [DeliveryMode#ACKNOWLEDGED] and is still in it, out of sight of other
/// consumers.
///
/// It has to be acknowledged when it has been dealt with. If nothing is said about it for the queue's visibility, it goes to
/// another consumer, and this one learns so by `false` from each method. A consumer that needs longer says so with [#renew()].
/// Thread-safe; each method costs one call, or two one-sided round trips.
///
/// @param <E> the elements
public final class Delivery<E> {
    private final Taken<E> element;
    private final QueueStore.Claim claim;
    private final ReentrantLock lock = new ReentrantLock();
    private boolean isOver;

    Delivery(Taken<E> element, QueueStore.Claim claim) {
        this.element = element;
        this.claim = claim;
    }

    /// The element. After [RemoteQueue#receiveLenient], this throws what the codec threw if it could not decode the element.
    public E value() {
        return element.get();
    }

    /// Takes the element out of the queue for good.
    ///
    /// @return whether it was still this consumer's: if not, another has received it or will
    /// @throws io.leasehold.lease.OutcomeUnknownException if the connection broke and it cannot be known: unless it was,
    ///     the element comes back
    public boolean acknowledge() {
        return settle(claim::acknowledge);
    }

    /// Gives the element back, for any consumer to receive at once. It has lost its place in the order.
    ///
    /// @return whether it was still this consumer's
    public boolean release() {
        return settle(claim::release);
    }

    /// Keeps the element for another visibility, from the beginning of this call.
    ///
    /// @return whether it was still this consumer's
    public boolean renew() {
        lock.lock();
        try {
            isOver = isOver || !RenewalMark.run(claim::renew);
            return !isOver;
        } finally {
            lock.unlock();
        }
    }

    private boolean settle(BooleanSupplier change) {
        lock.lock();
        try {
            if (isOver) {
                return false;
            }
            boolean isMine = change.getAsBoolean();
            isOver = true;
            return isMine;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public String toString() {
        return "Delivery[" + (element.value() != null ? element.value() : "undecodable") + "]";
    }
}
