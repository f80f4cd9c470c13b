package io.leasehold.structures.internal.node.machine;

import com.google.common.base.Preconditions;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Lets the code of a type read or write a file until the node gives up on that code. Thread-safe.
final class Turnstile implements AutoCloseable {
    private final AtomicLong passes = new AtomicLong();
    private volatile boolean isPassing;
    private boolean isClosed;
    private @Nullable RuntimeException failure;

    synchronized <T> T pass(Supplier<T> access) {
        Preconditions.checkState(!isClosed && failure == null, "the node has given up on this snapshot");
        isPassing = true;
        try {
            return access.get();
        } catch (RuntimeException e) {
            failure = e;
            throw e;
        } finally {
            passes.incrementAndGet();
            isPassing = false;
        }
    }

    /// It also grows during an access, since a slow disk is no stall of the type.
    long progress() {
        return isPassing ? passes.incrementAndGet() : passes.get();
    }

    /// Throws the failure of an access, which the type must neither hide nor be blamed for.
    synchronized void requireIntact() {
        if (failure != null) {
            throw failure;
        }
    }

    /// Waits for the current access, and refuses all later ones.
    @Override
    public synchronized void close() {
        isClosed = true;
    }
}
