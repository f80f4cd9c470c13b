package io.leasehold.simulation;

import io.leasehold.testkit.simulation.SimulatedDevice;
import io.leasehold.testkit.simulation.SimulatedProcess;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// A process of a [Fleet], with what its costs are counted on.
record Host(SimulatedDevice device, CountedRegistry registry) {
    SimulatedProcess process() {
        return device.owner();
    }

    /// Runs `task` on a thread of this process, so that the threads that it starts belong to the process too.
    <T> CompletableFuture<T> start(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, work -> process().start("main", work));
    }

    <T> T call(Supplier<T> task) {
        return start(task).join();
    }

    int queuePairs() {
        return device.resources().queuePairs();
    }

    void kill() {
        process().kill();
        device.cut();
    }
}
