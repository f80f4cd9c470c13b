package io.leasehold.structures;

import io.leasehold.structures.internal.client.holds.Hold;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// One permit of a [RemoteSemaphore], which the client renews until it is closed. It belongs to no thread. Thread-safe.
public final class Permit implements AutoCloseable {
    final Hold hold;
    private final Consumer<Permit> onClose;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    Permit(Hold hold, Consumer<Permit> onClose) {
        this.hold = hold;
        this.onClose = onClose;
    }

    /// The fencing token, which is greater than that of each earlier permit of the semaphore, as for [RemoteLock#token].
    public long token() {
        return hold.token();
    }

    /// Whether it is neither closed nor lost by the client's clock. It turns false before another client gets the permit, unless the
    /// nodes' and the client's clocks run at very different speeds.
    public boolean isHeld() {
        return hold.isKept();
    }

    /// Completes when the client notices that the permit is lost. It never does if the permit is closed first. Each call returns a future
    /// of its own, on which an action may block.
    public CompletableFuture<Void> whenLost() {
        return hold.whenLost();
    }

    /// Gives the permit back. It does not report a loss, and a second call does nothing.
    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            try {
                boolean _ = hold.end();
            } finally {
                onClose.accept(this);
            }
        }
    }

    @Override
    public String toString() {
        return "permit " + token();
    }
}
