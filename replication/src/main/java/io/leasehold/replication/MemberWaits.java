package io.leasehold.replication;

import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/// Limits the threads of a node that wait for other members on behalf of clients. While a member is silent, each client that opens a
/// structure would otherwise take one. Thread-safe.
final class MemberWaits {
    static final int THREADS_MAX = 64;

    private final Semaphore places = new Semaphore(THREADS_MAX);

    /// Runs a step that may wait. The result is empty if too many wait already, and the client then takes the step itself.
    <T> Optional<T> attempt(Supplier<T> step) {
        if (!places.tryAcquire()) {
            return Optional.empty();
        }
        try {
            return Optional.of(step.get());
        } finally {
            places.release();
        }
    }
}
