package io.leasehold.trials.soak;

import io.leasehold.trials.driver.Payload;
import java.util.List;
import java.util.Random;

/// How hard the clients work and how large their values are, as the soak goes on. Thread-safe.
final class Load {
    private static final int NOBODY = -1;
    private static final int DISTURBANCES_PER_PHASE = 4;
    /// Large and small values alternate, so that memory has to move between size classes.
    private static final List<Integer> PHASE_BYTES_MAX = List.of(48 << 10, 96, 8 << 10, 1 << 10, 24 << 10);
    private static final int IDLE_PERIOD = 3 * Plan.CLIENTS;

    private volatile int phase;
    private volatile int busyClient = NOBODY;
    private volatile boolean isOver;

    /// Has a client work without pauses, so that the next disturbance finds operations in flight.
    void beforeDisturbance(int client) {
        busyClient = client;
    }

    void afterDisturbance(int disturbancesSoFar) {
        busyClient = NOBODY;
        phase = disturbancesSoFar / DISTURBANCES_PER_PHASE;
    }

    void end() {
        isOver = true;
    }

    boolean isOver() {
        return isOver;
    }

    boolean isBusy(int client) {
        return busyClient == client;
    }

    /// Each client rests for a phase now and then, so that its handles give everything back.
    boolean isIdle(int client) {
        return !isBusy(client) && phase % IDLE_PERIOD == 3 * client + 2;
    }

    int valueBytes(Random random) {
        return random.nextInt(Payload.BYTES_MIN, PHASE_BYTES_MAX.get(phase % PHASE_BYTES_MAX.size()));
    }
}
