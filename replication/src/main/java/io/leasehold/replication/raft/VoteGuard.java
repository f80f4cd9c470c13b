package io.leasehold.replication.raft;

/// What Raft must ask of a member whose directory may be a copy.
public interface VoteGuard {
    /// The method of the call by which members introduce themselves.
    int INTRODUCE = Transport.INTRODUCE;

    /// The promises that this member may have forgotten in a group. It does not block.
    LostPromises lostIn(int group);

    /// Compares the logs with what other members remember of them.
    void checkLogs();

    /// Exchanges those memories with a voter.
    ///
    /// @return false if this member may not ask for that vote now
    boolean introduceTo(int voter);
}
