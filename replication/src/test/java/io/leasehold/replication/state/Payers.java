package io.leasehold.replication.state;

import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Ledger;
import io.leasehold.lease.internal.ledger.Payer;

/// Payers with budgets of their own, which evict on the charging thread.
public final class Payers {
    private Payers() {
    }

    public static Payer unlimited() {
        return ofHeap(1L << 40);
    }

    public static Payer ofHeap(long heapBytes) {
        return new Ledger(new Budget(heapBytes, Runnable::run, () -> 0)).payer("");
    }
}
