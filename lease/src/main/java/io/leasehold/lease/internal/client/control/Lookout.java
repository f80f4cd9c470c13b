package io.leasehold.lease.internal.client.control;

import io.leasehold.rdma.Yielding;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Looks for a moment for what is about to come, so that nobody need be woken for it.
///
/// That is worth its yields as long as it comes meanwhile. It never does where the kernel lets whoever is waited for run only when this
/// thread sleeps, as it may with one processor, and seldom where answers take long. So after a look in vain the next one is left out, and
/// twice as many after each more.
///
/// For one thread; threads that share it lose no more than a look.
final class Lookout {
    private static final int LEFT_OUT_MAX = 16;

    private final LongSupplier clock;
    private final long patienceNanos;
    private final BooleanSupplier yielding;
    private int leftOut;
    private int toLeaveOut;

    /// @param clock of the system
    /// @param patienceNanos how long to look
    Lookout(LongSupplier clock, long patienceNanos) {
        this(clock, patienceNanos, new Yielding()::tryYield);
    }

    /// @param yielding yields, if that is in order
    Lookout(LongSupplier clock, long patienceNanos, BooleanSupplier yielding) {
        this.clock = clock;
        this.patienceNanos = patienceNanos;
        this.yielding = yielding;
    }

    /// Looks once at least.
    ///
    /// @return whether it has come; `false`: go to sleep until you are woken
    boolean await(BooleanSupplier hasCome) {
        if (hasCome.getAsBoolean()) {
            return true;
        }
        if (toLeaveOut > 0) {
            toLeaveOut--;
            return false;
        }
        boolean came = look(hasCome);
        leftOut = came ? 0 : Math.clamp(2L * leftOut, 1, LEFT_OUT_MAX);
        toLeaveOut = leftOut;
        return came;
    }

    private boolean look(BooleanSupplier hasCome) {
        long start = clock.getAsLong();
        while (yielding.getAsBoolean()) {
            if (hasCome.getAsBoolean()) {
                return true;
            }
            if (clock.getAsLong() - start > patienceNanos) {
                return false;
            }
        }
        return hasCome.getAsBoolean();
    }
}
