package io.leasehold.lease.internal.ledger;

import java.util.Locale;

/// What a node uses its Java heap for.
public enum Purpose {
    /// The jobs of unreplicated work queues.
    JOBS(Kind.STORED),
    /// Objects, which include sorted maps and replicated work queues.
    OBJECTS(Kind.STORED),
    /// The times at which entries expire and claims lapse.
    EXPIRY(Kind.STORED),
    /// What each structure, allocation and lane takes besides its contents.
    BOOKKEEPING(Kind.STORED),
    /// What caches know of their entries.
    CACHES(Kind.EVICTABLE),
    EVENTS(Kind.EVICTABLE),
    /// Long responses, which are kept for retries.
    RESPONSES(Kind.EVICTABLE),
    /// Requests and responses in flight.
    CALLS(Kind.TRANSIENT),
    /// What is overwritten while a snapshot or an export is written.
    SNAPSHOTS(Kind.TRANSIENT),
    SESSIONS(Kind.FIXED),
    /// The latest entries of Raft's logs, and the messages that carry them.
    LOGS(Kind.FIXED);

    final Kind kind;

    /// What happens when there is no room.
    enum Kind {
        /// The node refuses more.
        STORED,
        /// The holder evicts data.
        EVICTABLE,
        /// Further requests wait.
        TRANSIENT,
        /// The other kinds get less room.
        FIXED
    }

    Purpose(Kind kind) {
        this.kind = kind;
    }

    /// Its name in reports and metrics.
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
