package io.leasehold.structures.internal.client.earlier.leased;

import com.google.common.collect.Comparators;
import com.google.common.collect.MapMaker;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.Session;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/// Lets few threads of a session wait for locks at the node, while the others poll. Thread-safe.
///
/// A session has only 24 places for requests that the node may hold back. If waiters took them all, the holders and all structures of that
/// session would queue behind them for each lease.
final class WaitLimit {
    private static final int WAITERS_MAX = 8;
    private static final ConcurrentMap<Session, WaitLimit> OF_SESSION = new MapMaker().weakKeys().makeMap();

    private final Semaphore places = new Semaphore(WAITERS_MAX, true);

    private WaitLimit() {
    }

    static WaitLimit of(Session session) {
        return OF_SESSION.computeIfAbsent(session, _ -> new WaitLimit());
    }

    /// Tries to begin a hold, for up to `timeout` and a short time at most.
    ///
    /// @param begin asks the node, and waits there for the given time
    Optional<LeasedLockHold> attempt(Duration timeout, Function<Duration, Optional<LeasedLockHold>> begin) {
        if (Uninterruptibles.tryAcquireUninterruptibly(places, Duration.ZERO)) {
            return withPlace(timeout, begin);
        }
        // A free lock must not wait for those that are taken.
        Optional<LeasedLockHold> begun = begin.apply(Duration.ZERO);
        Duration wait = Comparators.min(timeout, LeasedLockHold.WAIT);
        return begun.isEmpty() && Uninterruptibles.tryAcquireUninterruptibly(places, wait) ? withPlace(timeout.minus(wait), begin) : begun;
    }

    private Optional<LeasedLockHold> withPlace(Duration timeout, Function<Duration, Optional<LeasedLockHold>> begin) {
        try {
            return begin.apply(timeout);
        } finally {
            places.release();
        }
    }
}
