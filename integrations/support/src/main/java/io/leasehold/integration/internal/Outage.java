package io.leasehold.integration.internal;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Records the keys that a process has changed while a part of a cache was unreachable. The process must remove them before it reads that
/// part again. The monitor of the [FailSafeCache] guards this object.
final class Outage {
    /// With more unconfirmed keys the part is cleared.
    private static final int KEYS_MAX = 10_000;
    /// After an outage of this length the whole part is cleared, since another process may have exited with unconfirmed keys.
    private static final long LONG_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// `null` while the first attempt to reach the part lasts.
    private @Nullable RuntimeException cause;
    private long failedNanos;
    /// `null` for all.
    private @Nullable Set<String> unconfirmed = new HashSet<>();
    private boolean hasNews;
    private boolean isCatchingUp;

    /// The keys to remove.
    ///
    /// @param keys `null` for all
    record Debt(@Nullable Set<String> keys) {
        boolean isEmpty() {
            return keys != null && keys.isEmpty();
        }
    }

    boolean hasFailed() {
        return cause != null;
    }

    /// Whether changes reach the nodes again, so that the unconfirmed keys come to an end.
    boolean isCatchingUp() {
        return isCatchingUp;
    }

    String reason() {
        return cause == null ? "no node has responded yet" : cause.toString();
    }

    void fail(RuntimeException failure, long nowNanos) {
        failedNanos = cause == null ? nowNanos : failedNanos;
        cause = failure;
        isCatchingUp = false;
    }

    /// @param keys `null` for all
    void note(@Nullable Collection<String> keys) {
        hasNews = true;
        if (keys == null || unconfirmed == null || unconfirmed.size() + keys.size() > KEYS_MAX) {
            unconfirmed = null;
        } else {
            unconfirmed.addAll(keys);
        }
    }

    /// The same outage for some of the keys.
    Outage of(Predicate<String> isPart) {
        Outage part = new Outage();
        part.cause = cause;
        part.failedNanos = failedNanos;
        part.note(unconfirmed == null ? null : unconfirmed.stream().filter(isPart).toList());
        return part;
    }

    Debt debt() {
        return new Debt(unconfirmed == null ? null : Set.copyOf(unconfirmed));
    }

    /// Returns whether keys have been noted since the last call.
    boolean takeNews() {
        boolean before = hasNews;
        hasNews = false;
        return before;
    }

    /// Returns the keys to remove before reads resume. They stay recorded until the cache drops this outage.
    Debt beginCatchingUp(long nowNanos) {
        if (cause != null && nowNanos - failedNanos > LONG_NANOS) {
            unconfirmed = null;
        }
        isCatchingUp = true;
        return debt();
    }
}
