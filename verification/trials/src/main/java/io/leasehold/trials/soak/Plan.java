package io.leasehold.trials.soak;

import io.leasehold.lease.NodeOptions;
import java.nio.file.Path;
import java.time.Duration;

/// What a soak does.
///
/// @param disturbances how many kills, pauses and outages there are; half of them are kills
/// @param interval the time from one disturbance to the next
/// @param longestOutage the upper bound for pauses and outages that exceed the session term
/// @param seed chooses the disturbances and each thread's operations; their interleaving is up to the machine
/// @param losesWrites injects a fault that the checker must find
/// @param directory receives the samples and the plot
record Plan(int disturbances, Duration interval, Duration longestOutage, int nodeMebibytes, long seed, boolean losesWrites,
        Path directory) {
    /// Even clients use TCP, and odd ones shared memory. Client 0 is never killed.
    static final int CLIENTS = 4;
    static final int THREADS = 3;
    static final int DRIVERS = CLIENTS * THREADS;
    static final int KEYS_PER_DRIVER = 64;
    static final int COUNTERS = 4;
    static final Duration SESSION_TERM = NodeOptions.ofMemory(1 << 26).sessionTerm();
    /// Only a hang takes this long, even on a busy machine.
    static final Duration HANG = Duration.ofMinutes(2);

    long nodeBytes() {
        return (long) nodeMebibytes << 20;
    }
}
