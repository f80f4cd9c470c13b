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
        public void record(int termMillis) {
        }
    };

    /// How long after its start the node grants no lock, since the holders of its last run may still count on theirs. It never changes.
    long graceNanos();

    /// Notes that the node is about to grant a term longer than any before in this run. It may block briefly, and does not throw.
    void record(int termMillis);
}
