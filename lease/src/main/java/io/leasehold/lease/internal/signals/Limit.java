package io.leasehold.lease.internal.signals;

import java.util.Locale;

/// The limits at which a node refuses work. The manual explains each, and the alert rules select them by their labels.
public enum Limit {
    MEMORY, REPLICA_MEMORY, POOL, WORK_QUEUE, JAVA_HEAP, CALL_BUFFERS, CALLS, CALL_BYTES, DISK,
    SESSIONS, DESCRIPTORS, THREADS, LOCKED_MEMORY,
    LEASES, SESSION_LEASES, SESSION_ALLOCATIONS, NAMES, REPLICATED_NAMES, LOCKS, TOKEN_FLOOR,
    QUOTA_MEMORY, QUOTA_REPLICA_MEMORY, QUOTA_JAVA_HEAP, QUOTA_SESSIONS, QUOTA_LEASES, QUOTA_LOCKS, QUOTA_NAMES;

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
