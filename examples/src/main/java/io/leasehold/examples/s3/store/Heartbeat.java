package io.leasehold.examples.s3.store;

import java.time.Duration;
import java.time.InstantSource;
import java.util.function.LongConsumer;

/// Postpones the deadline of a write for as long as its bytes keep arriving. Not thread-safe.
final class Heartbeat implements Runnable {
    /// How long the chunks of a killed server stay. It is well above the time for which a server lets a client stall.
    static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private final InstantSource clock;
    private final LongConsumer postpone;
    private long lastMillis;

    /// Begins at `startMillis`; `postpone` stores a new deadline, and throws if the write has been given up.
    Heartbeat(InstantSource clock, long startMillis, LongConsumer postpone) {
        this.clock = clock;
        this.lastMillis = startMillis;
        this.postpone = postpone;
    }

    static long deadline(long nowMillis) {
        return nowMillis + TIMEOUT.toMillis();
    }

    @Override
    public void run() {
        long now = clock.millis();
        if (now - lastMillis >= INTERVAL.toMillis()) {
            postpone.accept(deadline(now));
            lastMillis = now;
        }
    }
}
