package io.leasehold.examples.kvs.protocol;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// The heap that all connections together may fill with values: who needs more than there is waits for it.
///
/// Nobody waits while holding some, so nobody waits for ever. Thread-safe.
public final class Room {
    private static final int UNIT_BYTES = 1 << 10;

    private final int units;
    private final long patienceNanos;
    private final Semaphore free;

    /// Room for `bytes`, for which a connection waits for `patience` at most.
    public Room(long bytes, Duration patience) {
        units = Math.toIntExact(Math.max(1, bytes / UNIT_BYTES));
        patienceNanos = patience.toNanos();
        // Fair: a large request must not be overtaken for ever.
        free = new Semaphore(units, true);
    }

    /// How many values of `valueBytes` a connection may ask room for at once, if it would like `most`: no more than a quarter.
    public int valuesAtOnce(int valueBytes, int most) {
        return Math.clamp((long) units * UNIT_BYTES / 4 / valueBytes, 1, most);
    }

    /// What one connection has of it.
    public Share share() {
        return new Share();
    }

    /// The room that a connection holds. For one thread.
    public final class Share implements AutoCloseable {
        private int held;

        /// Takes room for `bytes`, on top of what is held only if there is no need to wait.
        ///
        /// @return whether there was some in time
        public boolean take(long bytes) throws InterruptedException {
            int wanted = unitsOf(bytes);
            if (wanted > units || !(held > 0 ? free.tryAcquire(wanted) : free.tryAcquire(wanted, patienceNanos, TimeUnit.NANOSECONDS))) {
                return false;
            }
            held += wanted;
            return true;
        }

        /// Gives back all but `bytes`.
        public void shrink(long bytes) {
            int excess = held - unitsOf(bytes);
            if (excess > 0) {
                held -= excess;
                free.release(excess);
            }
        }

        private static int unitsOf(long bytes) {
            return Math.toIntExact((bytes + UNIT_BYTES - 1) / UNIT_BYTES);
        }

        @Override
        public void close() {
            shrink(0);
        }
    }
}
