package io.leasehold.lease.internal.resident;

/// Remembers across a restart how long the holders of a volatile node's locks may go on without hearing from it. Thread-safe.
public interface GrantedTerms {
    /// For a node that has neither a last run nor a next.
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

        @Override
        public boolean remembers() {
            return true;
        }

        @Override
        public int sharedMillis() {
            return 0;
        }

        @Override
        public void share(int termMillis) {
        }
    };

    /// How long after its start the node grants no lock, since the holders of its last run may still count on theirs. It never changes.
    long graceNanos();

    /// Whether those holders are known to include some of the node's own locks, as opposed to its cluster's. It never changes.
    boolean hadOwnLocks();

    /// Notes that the node is about to grant a term longer than any before in this run, or its first own lock. After the grace, it also
    /// forgets the last run's. It may block briefly, and does not throw.
    void record(int termMillis, boolean isOwn);

    /// Whether the node's next run is sure to find all that was noted so far.
    boolean remembers();

    /// The longest term that the cluster's lock node may have granted, as far as this node has been told; 0 if it has not.
    int sharedMillis();

    /// Raises that term for good. It may block briefly, and does not throw.
    void share(int termMillis);
}
