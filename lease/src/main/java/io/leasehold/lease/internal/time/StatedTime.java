package io.leasehold.lease.internal.time;

import java.time.Duration;
import java.util.function.Supplier;

/// Tells the waits for which a program has stated a time from all others.
///
/// A node has only the grace of timed calls to respond after a stated time. After any other it has the session's request timeout.
public final class StatedTime {
    /// That of a request whose caller has stated none.
    public static final Duration UNSTATED = Duration.ofSeconds(1);
    private static final ScopedValue<Boolean> IS_OWN = ScopedValue.newInstance();

    private StatedTime() {
    }

    /// Runs a wait whose time the library has chosen itself.
    public static <T> T own(Supplier<T> wait) {
        return ScopedValue.where(IS_OWN, true).call(wait::get);
    }

    /// Whether the program has stated the time of this thread's wait.
    @SuppressWarnings("ReferenceEquality") // A released record cannot get a component that tells a stated second from the default.
    public static boolean isStated(Duration time) {
        return time != UNSTATED && !IS_OWN.isBound();
    }
}
