package io.leasehold.testkit.simulation;

import io.leasehold.rdma.internal.shared.ProcessLimits;
import io.leasehold.rdma.internal.shared.Timer;
import io.leasehold.rdma.internal.shared.Workers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/// What is a process of its own in a cluster, as a client or a memory node: threads that stop and die together, and a clock.
///
/// Used by threads of its [Simulation] only.
public final class SimulatedProcess {
    private final Simulation simulation;
    private final String name;
    private final long offsetNanos;
    private final double drift;
    private final Map<Object, Object> owned = new IdentityHashMap<>();
    /// Threads that could run, had the process not been stopped.
    private final List<Scheduled> held = new ArrayList<>();
    private boolean stopped;
    private boolean dead;
    private long doorbells;
    private int threads;

    SimulatedProcess(Simulation simulation, String name, long offsetNanos, double drift) {
        this.simulation = simulation;
        this.name = name;
        this.offsetNanos = offsetNanos;
        this.drift = drift;
    }

    /// How the trace calls it.
    public String name() {
        return name;
    }

    /// Runs `task` on a new thread of this process.
    public Thread start(String threadName, Runnable task) {
        return simulation.start(this, threadName, task);
    }

    /// Has none of its threads run any more until [#resume], as SIGSTOP does.
    public void stop() {
        simulation.note(this, "stopped");
        stopped = true;
    }

    /// Has its threads go on.
    public void resume() {
        simulation.note(this, "goes on");
        stopped = false;
        held.forEach(simulation::makeReady);
        held.clear();
    }

    /// Ends it where it is, as SIGKILL does: none of its threads ever runs again. What its device is connected to finds out only
    /// when the device is closed.
    public void kill() {
        simulation.note(this, "killed");
        dead = true;
        held.clear();
    }

    /// Whether it was killed.
    public boolean isDead() {
        return dead;
    }

    /// How often it has posted work requests to a [SimulatedDevice].
    public long doorbells() {
        return doorbells;
    }

    void countDoorbell() {
        doorbells++;
    }

    /// Its threads that have started and not ended, platform and virtual ones alike.
    public int threads() {
        return threads;
    }

    void countThreads(int change) {
        threads += change;
    }

    boolean runs() {
        return !stopped && !dead;
    }

    void hold(Scheduled thread) {
        if (!dead) {
            held.add(thread);
        }
    }

    /// What its clock shows when the simulation's shows `nanos`.
    long clock(long nanos) {
        return offsetNanos + nanos + (long) (nanos * drift);
    }

    /// Each process has its own of what this JVM has one of.
    Object own(Object shared) {
        return owned.computeIfAbsent(shared, _ -> switch (shared) {
            case Timer timer -> timer.another();
            case Workers workers -> workers.another();
            // The host's limits and counts must not change a run, and nothing can be read below this root.
            case ProcessLimits _ -> new ProcessLimits(Path.of("/dev/null"), () -> 0);
            default -> throw new IllegalArgumentException("no idea how to make another " + shared.getClass());
        });
    }

    @Override
    public String toString() {
        return name;
    }
}
