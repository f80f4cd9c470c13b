package io.leasehold.testsupport;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Counts the round trips that a distant client would wait for, one after another, on all its connections to some nodes. Thread-safe.
///
/// It holds all responses back until the wires are quiet, and then delivers them together, which is one round trip. A request that depends
/// on a response thus falls into a later round, so the count is never too low. A busy machine or a heartbeat can make it too high, and
/// [#fewest] tries again with more patience. Opening a TCP connection does not count.
public final class LockStep implements AutoCloseable {
    private static final long FIRST_QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(4);
    private static final long LAST_QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(128);
    private static final int RUNS = 10;

    private final List<Relay> relays = new ArrayList<>();
    // Guarded by this.
    private boolean isCounting;
    private long deliveredRound;
    private boolean isHolding;
    private long heldNanos;
    private long movedNanos;
    private long carriedBytes;

    /// A step of a test.
    public interface Step {
        void run() throws Exception;
    }

    /// What an operation has cost.
    ///
    /// @param bytes in both directions
    public record Cost(int roundTrips, long bytes) {
    }

    /// Puts a relay before each of these loopback ports.
    public LockStep(int... ports) throws IOException {
        for (int port : ports) {
            relays.add(new Relay(port, Duration.ZERO, this));
        }
    }

    /// The addresses for the client, as `--node` takes them.
    public String list() {
        return relays.stream().map(Relay::address).collect(Collectors.joining(","));
    }

    /// Runs both steps again and again, until the operation takes at most `hope` round trips, and returns its cheapest run.
    public Cost fewest(int hope, Step preparation, Step operation) throws Exception {
        Cost best = new Cost(Integer.MAX_VALUE, Long.MAX_VALUE);
        for (int run = 0; run < RUNS && best.roundTrips > hope; run++) {
            preparation.run();
            Cost cost = count(Math.min(FIRST_QUIET_NANOS << run, LAST_QUIET_NANOS), operation);
            best = cost.roundTrips < best.roundTrips ? cost : best;
        }
        return best;
    }

    /// Counts one run.
    ///
    /// @param quietNanos how long the wires must rest before a round ends
    public Cost count(long quietNanos, Step operation) throws InterruptedException, ExecutionException {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            operation.run();
            return true;
        });
        int rounds = 0;
        long bytes;
        synchronized (this) {
            isCounting = true;
            carriedBytes = 0;
            Thread.ofPlatform().daemon().name("counted").start(task);
            try {
                while (!task.isDone()) {
                    // Heartbeats must not keep a round open.
                    long nowNanos = System.nanoTime();
                    if (isHolding && (nowNanos - movedNanos >= quietNanos || nowNanos - heldNanos >= 2 * quietNanos)) {
                        rounds++;
                        deliver();
                    }
                    wait(1);
                }
            } finally {
                isCounting = false;
                deliver();
            }
            bytes = carriedBytes;
        }
        boolean _ = task.get();
        return new Cost(rounds, bytes);
    }

    private synchronized void deliver() {
        deliveredRound++;
        isHolding = false;
        movedNanos = System.nanoTime();
        notifyAll();
    }

    /// Returns the round in which the bytes may go on.
    synchronized long note(int bytes, boolean isResponse) {
        movedNanos = System.nanoTime();
        carriedBytes += bytes;
        if (!isCounting || !isResponse) {
            return deliveredRound;
        }
        heldNanos = isHolding ? heldNanos : movedNanos;
        isHolding = true;
        return deliveredRound + 1;
    }

    synchronized void await(long round) throws InterruptedException {
        while (deliveredRound < round) {
            wait();
        }
    }

    @Override
    public void close() {
        relays.forEach(Relay::close);
    }
}
