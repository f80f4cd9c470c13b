package io.leasehold.replication;

import com.google.common.collect.Comparators;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.replication.raft.Activity;
import io.leasehold.replication.raft.Groups;
import io.leasehold.replication.raft.Timeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.util.function.CheckedRunnable;

/// The threads that watch a node for its [Health]. Each probe may hang, so it has a thread of its own, and the one that judges waits for
/// nothing. Thread-safe.
final class Watchdog implements AutoCloseable {
    private static final Duration ROUND = Duration.ofMillis(100);
    /// An idle node may notice a hang so much later.
    private static final Duration IDLE_REST = Duration.ofSeconds(2);
    /// An idle node syncs so often, to notice a disk that hangs.
    private static final int ROUNDS_PER_PROBE = 10;
    private static final int ELECTION_TIMEOUTS_PER_SCRUB = 20;
    /// An idle node writes no file, so it scrubs only at one of so many turns.
    private static final int IDLE_TURNS_PER_SCRUB = 3;
    /// The pause after a scrub is also at least so many times as long as the shorter of the last two took. A single one may have
    /// waited for class loading or a slow sync.
    private static final int SCRUB_PAUSES = 200;

    private final DataDirectory data;
    private final Supplier<Optional<Groups>> groups;
    private final Health health;
    private final Activity activity;
    private final Timeouts timeouts;
    private final LongSupplier clock;
    private final Consumer<Throwable> onFailure;
    private final CountDownLatch closed = new CountDownLatch(1);
    private long syncRounds;
    private long idleScrubTurns;
    private long scrubNanos;
    private long earlierScrubNanos;

    Watchdog(DataDirectory data, Supplier<Optional<Groups>> groups, Health health, Timeouts timeouts, LongSupplier clock,
            Activity activity, Consumer<Throwable> onFailure) {
        this.activity = activity;
        this.data = data;
        this.groups = groups;
        this.health = health;
        this.timeouts = timeouts;
        this.clock = clock;
        this.onFailure = onFailure;
    }

    /// @param control asks the control thread, and returns whether that has responded
    void start(BooleanSupplier control) {
        repeat("watchdog", () -> ROUND, this::judge);
        repeat("control-probe", () -> ROUND.multipliedBy(ROUNDS_PER_PROBE), () -> health.probeControlThread(control));
        repeat("watermarks", () -> ROUND, this::syncWatermarks);
        repeat("scrub", this::scrubPause, this::scrub);
    }

    private void repeat(String name, Supplier<Duration> pause, CheckedRunnable<IOException> step) {
        Threads.daemon("leasehold-" + name + "-" + data.identity().node()).start(() -> {
            try {
                while (!closed.await(pause.get().toNanos(), TimeUnit.NANOSECONDS)) {
                    step.run();
                }
            } catch (InterruptedException | IOException | RuntimeException | Error e) {
                onFailure.accept(e);
            }
        });
    }

    private void judge() throws IOException {
        boolean _ = health.isProbing() || activity.rest(IDLE_REST);
        health.judge(groups.get().map(Groups::vitals).orElse(List.of()));
        if (health.needsWatching()) {
            activity.note();
        }
    }

    private void syncWatermarks() {
        boolean isProbe = activity.rest(ROUND.multipliedBy(ROUNDS_PER_PROBE - 1)) || syncRounds++ % ROUNDS_PER_PROBE == 0;
        groups.get().ifPresent(all -> all.syncWatermarks(isProbe, health::watchDisk, health::probeDisk));
    }

    private Duration scrubPause() {
        return Comparators.max(timeouts.election().multipliedBy(ELECTION_TIMEOUTS_PER_SCRUB),
                Duration.ofNanos(Math.min(scrubNanos, earlierScrubNanos) * SCRUB_PAUSES));
    }

    private void scrub() throws IOException {
        if (activity.isIdle() && ++idleScrubTurns % IDLE_TURNS_PER_SCRUB != 0) {
            return;
        }
        long startNanos = clock.getAsLong();
        data.mendIdentity();
        groups.get().ifPresent(Groups::scrub);
        earlierScrubNanos = scrubNanos;
        scrubNanos = clock.getAsLong() - startNanos;
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
