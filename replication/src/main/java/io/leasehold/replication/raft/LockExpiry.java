package io.leasehold.replication.raft;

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
    private Map<LockTable.Row, Long> seenNanos = Map.of();

    LockExpiry(LongSupplier clock) {
        this.clock = clock;
    }

    /// Returns an expiry again after each further term, in case it did not reach the log.
    List<LockChange> due(List<LockTable.Row> rows) {
        long nowNanos = clock.getAsLong();
        Map<LockTable.Row, Long> next = HashMap.newHashMap(rows.size());
        List<LockChange> due = new ArrayList<>();
        for (LockTable.Row row : rows) {
            long sinceNanos = seenNanos.getOrDefault(row, nowNanos);
            if (nowNanos - sinceNanos >= LeaderLease.waitNanos(row.termMillis())) {
                due.add(new LockChange.Expire(row.name(), row.index()));
            } else {
                next.put(row, sinceNanos);
            }
        }
        seenNanos = next;
        return due;
    }
}
