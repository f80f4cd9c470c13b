package io.leasehold.structures.internal.client.memory;

import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.structures.Protection;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.SystemSources;
import java.util.concurrent.atomic.AtomicLong;

/// Opens memories on leases without a handle.
public final class Memories {
    private Memories() {
    }

    /// Opens the heap `name`, and creates it if there is none.
    public static LeasedMemory open(Session session, String name, long rootBytes, Protection protection, LeaseTerms terms) {
        return on(session, session.openHeap(name, rootBytes), protection, terms, SystemSources.PACING);
    }

    public static LeasedMemory on(Session session, RemoteHeap heap, Protection protection, LeaseTerms terms, Pacing pacing) {
        return new LeasedMemory(session, heap, protection, terms, pacing, new AtomicLong(), HeapEvents.IGNORED, null);
    }
}
