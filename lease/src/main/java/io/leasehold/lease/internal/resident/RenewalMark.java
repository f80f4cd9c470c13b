package io.leasehold.lease.internal.resident;

import java.util.function.BooleanSupplier;

/// Marks the calls that keep something alive, such as a lock or a job. A session sends them so that they wait behind none of its data.
public final class RenewalMark {
    private static final ScopedValue<Boolean> MARK = ScopedValue.newInstance();

    private RenewalMark() {
    }

    /// Runs a renewal on this thread, and returns its result.
    public static boolean run(BooleanSupplier renewal) {
        return ScopedValue.where(MARK, true).call(renewal::getAsBoolean);
    }

    public static boolean isCurrentThread() {
        return MARK.isBound();
    }
}
