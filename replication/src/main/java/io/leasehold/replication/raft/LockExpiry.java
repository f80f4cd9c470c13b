package io.leasehold.replication.raft;

import com.google.common.collect.Lists;
import io.leasehold.replication.state.LockChange;
import io.leasehold.replication.state.LockTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/// Finds the lock holds whose terms are over, by this node's monotonic clock alone. The node counts a term from when it first sees the
/// renewal, which is after the holder began to count. A new leader therefore gives each holder a whole term. Only the thread of
/// `MemberUpkeep` uses it.
final class LockExpiry {
    private final LongSupplier clock;
    private Map<LockTable.Countdown, Long> seenNanos = Map.of();

    LockExpiry(LongSupplier clock) {
        this.clock = clock;
    }

    /// Returns an expiry again after each further term, in case it did not reach the log. Overdue clients share one, so that none of them
    /// inherits a lock from another.
    List<LockChange> due(List<LockTable.Countdown> countdowns) {
        long nowNanos = clock.getAsLong();
        Map<LockTable.Countdown, Long> next = HashMap.newHashMap(countdowns.size());
        List<LockChange> due = new ArrayList<>();
        List<LockChange.Overdue> clients = new ArrayList<>();
        for (LockTable.Countdown countdown : countdowns) {
            long sinceNanos = seenNanos.getOrDefault(countdown, nowNanos);
            if (nowNanos - sinceNanos < LeaderLease.waitNanos(countdown.millis())) {
                next.put(countdown, sinceNanos);
            } else if (countdown.expiry() instanceof LockChange.ExpireClients(List<LockChange.Overdue> some)) {
                clients.addAll(some);
            } else {
                due.add(countdown.expiry());
            }
        }
        due.addAll(0, Lists.partition(clients, LockChange.ENDS_MAX).stream().map(LockChange.ExpireClients::new).toList());
        seenNanos = next;
        return due;
    }
}
