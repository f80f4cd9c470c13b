package io.leasehold.benchmarks.workload;

import java.io.IOException;

/// Three server processes that elect a leader, and come back with their data after a crash. Members are numbered from 0.
public interface Quorum extends Server {
    int MEMBERS = 3;

    /// Waits until all members respond and have caught up, and returns the one that leads.
    int awaitLeader() throws IOException;

    long pid(int member);

    /// Starts a member with its address and its data, in place of its former process.
    void start(int member) throws IOException;
}
