package io.leasehold.lease.internal.client.control;

import io.leasehold.lease.SessionCounts;
import java.util.concurrent.atomic.LongAdder;

/// Counts what a session does, beside the data path. Thread-safe.
public final class SessionActivity {
    public final LongAdder grants = new LongAdder();
    public final LongAdder refusals = new LongAdder();
    public final LongAdder extensions = new LongAdder();
    public final LongAdder recoveries = new LongAdder();
    public final LongAdder replays = new LongAdder();
    public final LongAdder reconnections = new LongAdder();

    public SessionCounts counts(int leases) {
        return new SessionCounts(leases, grants.sum(), refusals.sum(), extensions.sum(), recoveries.sum(), replays.sum(),
                reconnections.sum());
    }
}
