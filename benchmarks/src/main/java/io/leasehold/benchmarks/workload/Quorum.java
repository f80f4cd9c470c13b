package io.leasehold.benchmarks.workload;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/// Three server processes that elect a leader, and come back with their data after a crash. Members are numbered from 0.
public interface Quorum extends Server {
    int MEMBERS = 3;

    /// Waits until all members respond and have caught up, and returns the one that leads.
    int awaitLeader() throws IOException;

    long pid(int member);

    /// Starts a member with its address and its data, in place of its former process.
    void start(int member) throws IOException;

    /// Kills all members as `kill -9` does, and waits until they are gone.
    default void killAll() {
        List<ProcessHandle> processes = IntStream.range(0, MEMBERS).boxed().flatMap(one -> ProcessHandle.of(pid(one)).stream()).toList();
        processes.forEach(ProcessHandle::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
    }
}
