package io.leasehold.replication.raft;

import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Payer;
import io.leasehold.lease.internal.ledger.Purpose;
import java.util.ArrayDeque;
import java.util.Deque;

/// Charges the entries that Ratis keeps of one log: those of the open segment, and of the closed ones that it caches. Not thread-safe.
final class LogCache implements AutoCloseable {
    /// Ratis's records of an entry.
    private static final int ENTRY_BYTES = 320;

    private final Budget budget;
    private final Charge charge;
    private final Deque<Long> closed = new ArrayDeque<>();
    private long openLength;
    private long openBytes;

    LogCache(Payer payer) {
        budget = payer.budget();
        charge = payer.charge(Purpose.LOGS, "");
    }

    void noteEntry(int length) {
        if (openLength + length > RatisSettings.SEGMENT_BYTES) {
            closed.addLast(openBytes);
            openLength = 0;
            openBytes = 0;
            if (closed.size() > RatisSettings.CACHED_SEGMENTS) {
                charge.add(-closed.removeFirst());
            }
        }
        long bytes = ENTRY_BYTES + budget.arrayBytes(length);
        openLength += length;
        openBytes += bytes;
        charge.add(bytes);
    }

    @Override
    public void close() {
        charge.close();
    }
}
