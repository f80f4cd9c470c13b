package io.leasehold.lease.internal.resident;

/// Remembers across a restart how long the holders of a volatile node's locks may go on without hearing from it. Thread-safe.
public interface GrantedTerms {
    /// For a node that remembers nothing.
    GrantedTerms NONE = new GrantedTerms() {
        @Override
        public long graceNanos() {
            return 0;
        }

        @Override
        public boolean hadOwnLocks() {
            return false;
        }

        @Override
        public void record(int termMillis, boolean isOwn) {
        }
    };

    /// How long after its start the node grants no lock, since the holders of its last run may still count on theirs. It never changes.
    long graceNanos();

    /// Whether those holders are known to include some of the node's own locks, as opposed to its cluster's. It never changes.
    boolean hadOwnLocks();

    /// Notes that the node is about to grant a term longer than any before in this run, or its first own lock. It may block briefly, and
    /// does not throw.
    void record(int termMillis, boolean isOwn);
}
