package io.leasehold.hibernate;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.integration.internal.FailSafeCache;
import io.leasehold.structures.RemoteCache;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// Keeps the [ChangeLog] of a region in its cache, and changes it by compare-and-set. Thread-safe.
final class SharedLog {
    static final String KEY = FailSafeCache.FIRST_KEY;

    /// A hold lapses after the timeout of Hibernate's own soft locks. A longer transaction still logs its change when it ends.
    private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(60);
    /// Bounds the wait for the local lock. With an unresponsive node, the threads would otherwise time out one after another.
    private static final Duration TURN_WAIT = Duration.ofMillis(100);

    private final Sources sources;
    private final LongConsumer onVersion;
    /// The threads of one process take turns, since all but one would lose the race.
    private final Lock turn = new ReentrantLock();
    /// When this process first saw each transaction that has holds.
    private final Map<Long, Long> heldSince = new ConcurrentHashMap<>();

    /// @param clock monotonic, in nanoseconds
    record Sources(LongSupplier clock, LongSupplier random) {
    }

    /// @param onVersion gets each version that the nodes have shown
    SharedLog(Sources sources, LongConsumer onVersion) {
        this.sources = sources;
        this.onVersion = onVersion;
    }

    ChangeLog read(RemoteCache<String, byte[]> cache) {
        byte[] stored = cache.get(KEY);
        ChangeLog log = stored == null ? null : ChangeLog.decode(stored);
        if (log == null || !withoutLapsedHolds(log).equals(log)) {
            return update(cache, same -> same);
        }
        onVersion.accept(log.last());
        return log;
    }

    ChangeLog update(RemoteCache<String, byte[]> cache, UnaryOperator<ChangeLog> change) {
        boolean hasTurn = Uninterruptibles.tryLockUninterruptibly(turn, TURN_WAIT);
        try {
            byte[] stored = cache.asMap().compute(KEY, (_, before) -> change.apply(withoutLapsedHolds(
                    Optional.ofNullable(before).map(ChangeLog::decode).orElseGet(() -> ChangeLog.startingAt(sources.random.getAsLong()))))
                    .encode());
            ChangeLog log = Objects.requireNonNull(ChangeLog.decode(Objects.requireNonNull(stored)));
            onVersion.accept(log.last());
            return log;
        } finally {
            if (hasTurn) {
                turn.unlock();
            }
        }
    }

    /// Ends each lapsed hold as if its transaction had committed: the process has probably died, and may have committed first.
    private ChangeLog withoutLapsedHolds(ChangeLog log) {
        Set<Long> transactions = log.holds().stream().map(ChangeLog.Hold::transaction).collect(Collectors.toSet());
        heldSince.keySet().retainAll(transactions);
        long now = sources.clock.getAsLong();
        ChangeLog rest = log;
        for (long transaction : transactions) {
            if (now - heldSince.computeIfAbsent(transaction, _ -> now) > HOLD_NANOS) {
                rest = rest.after(transaction, Set.of());
            }
        }
        return rest;
    }
}
