package io.leasehold.structures.internal.node.machine;

import io.leasehold.lease.internal.resident.ResidentMemory;
import java.util.concurrent.TimeUnit;

/// Lets an unreplicated machine do what falls due while no client calls it. Only the engine uses it, unless a method says otherwise.
final class MachineTimer {
    private static final long WAIT_MICROS_MAX = TimeUnit.DAYS.toMicros(1);

    private final ResidentMemory memory;
    private final VolatileMachine machine;
    private final Runnable afterStep;
    private boolean isSet;
    private long setNanos;

    /// @param afterStep publishes what a step has changed
    MachineTimer(ResidentMemory memory, VolatileMachine machine, Runnable afterStep) {
        this.memory = memory;
        this.machine = machine;
        this.afterStep = afterStep;
    }

    /// Comes after each change. Setting a timer wakes the control thread, so one that comes too early stays.
    void follow() {
        long micros = machine.microsUntilDue();
        if (micros == Long.MAX_VALUE) {
            return;
        }
        long nowNanos = memory.nanos();
        long waitNanos = TimeUnit.MICROSECONDS.toNanos(Math.clamp(micros, 0, WAIT_MICROS_MAX));
        if (!isSet || Math.max(0, setNanos - nowNanos) - waitNanos > TimeUnit.MILLISECONDS.toNanos(1)) {
            isSet = true;
            setNanos = nowNanos + waitNanos;
            memory.chores().runAt(setNanos, this::step);
        }
    }

    /// Has the machine take a step soon. Any thread may call it.
    void wake() {
        memory.chores().runAt(memory.nanos(), this::step);
    }

    private void step() {
        isSet = false;
        if (machine.passTime()) {
            afterStep.run();
            follow();
        }
    }
}
