package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.SessionCounts;
import java.util.concurrent.atomic.LongAdder;

/// Counts what a session does, beside the data path. Thread-safe.
public final class SessionActivity {
    public final LongAdder grants = new LongAdder();
    public final LongAdder refusals = new LongAdder();
    final LongAdder extensions = new LongAdder();
    final LongAdder recoveries = new LongAdder();
    final LongAdder replays = new LongAdder();
    final LongAdder reconnections = new LongAdder();

    SessionCounts counts(int leases) {
        return new SessionCounts(leases, grants.sum(), refusals.sum(), extensions.sum(), recoveries.sum(), replays.sum(),
                reconnections.sum());
    }
}
