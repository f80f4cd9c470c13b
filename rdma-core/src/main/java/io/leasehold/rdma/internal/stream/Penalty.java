package io.leasehold.rdma.internal.stream;

/// Slows down one peer that keeps committing *offences*, which are messages that no correct program sends. It outlasts the peer's
/// connections and sessions, and the port delays new connections by it. Thread-safe.
public interface Penalty {
    /// For links that keep no account of their peers.
    Penalty NONE = new Penalty() {
        @Override
        public boolean charge() {
            return false;
        }

        @Override
        public void whenServed(Runnable task) {
            task.run();
        }
    };

    /// Counts an offence, and returns whether the peer has to wait now.
    boolean charge();

    /// Runs `task`, which must not block, when the peer has waited for its offences so far. That takes a fraction of a second.
    void whenServed(Runnable task);
}
