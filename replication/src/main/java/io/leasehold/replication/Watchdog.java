package io.leasehold.replication;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.replication.disk.DataDirectory;
import io.leasehold.replication.provenance.Witnesses;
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
import java.util.stream.Stream;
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
    /// The pause after a scrub is also at least so many times as long as the shorter of the last two took. A single one may have
    /// waited for class loading or a slow sync.
    private static final int SCRUB_PAUSES = 200;
    /// A scrub reads from the disk itself if none has for so many election timeouts.
    private static final int ELECTION_TIMEOUTS_PER_COLD_SCRUB = 600;

    private final DataDirectory data;
    private final Supplier<Optional<Groups>> groups;
    private final PeerMonitor neighbours;
    private final Witnesses witnesses;
    private final Health health;
    private final MemberReadiness readiness;
    private final Activity activity;
    private final Timeouts timeouts;
    private final LongSupplier clock;
    private final Consumer<Throwable> onFailure;
    private final CountDownLatch closed = new CountDownLatch(1);
    private long syncRounds;
    private long coldScrubNanos;

    Watchdog(DataDirectory data, Supplier<Optional<Groups>> groups, PeerMonitor neighbours, Witnesses witnesses, Health health,
            Timeouts timeouts, LongSupplier clock, Activity activity, Consumer<Throwable> onFailure) {
        this.activity = activity;
        this.data = data;
        this.groups = groups;
        this.neighbours = neighbours;
        this.witnesses = witnesses;
        this.health = health;
        this.timeouts = timeouts;
        this.clock = clock;
        this.onFailure = onFailure;
        coldScrubNanos = clock.getAsLong();
        readiness = new MemberReadiness(data.identity().node(), timeouts, clock);
    }

    /// Why the member is not ready: its troubles, and the replicas that are behind.
    List<String> obstacles() {
        return Stream.concat(health.report().troubles().stream(), readiness.obstacles().stream()).toList();
    }

    /// @param control asks the control thread, and returns whether that has responded
    void start(BooleanSupplier control) {
        repeat("watchdog", ROUND, 0, this::judge);
        repeat("control-probe", ROUND.multipliedBy(ROUNDS_PER_PROBE), 0, () -> health.probeControlThread(control));
        repeat("watermarks", ROUND, 0, this::syncWatermarks);
        repeat("scrub", timeouts.election().multipliedBy(ELECTION_TIMEOUTS_PER_SCRUB), SCRUB_PAUSES, this::scrub);
    }

    private void repeat(String name, Duration pause, int pausesPerRun, CheckedRunnable<IOException> step) {
        Threads.daemon("leasehold-" + name + "-" + data.identity().node()).start(() -> {
            try {
                long nanos = 0;
                long earlierNanos = 0;
                while (!closed.await(Math.max(pause.toNanos(), Math.min(nanos, earlierNanos) * pausesPerRun), TimeUnit.NANOSECONDS)) {
                    long startNanos = clock.getAsLong();
                    step.run();
                    earlierNanos = nanos;
                    nanos = clock.getAsLong() - startNanos;
                }
            } catch (InterruptedException | IOException | RuntimeException | Error e) {
                onFailure.accept(e);
            }
        });
    }

    private void judge() throws IOException {
        if (!health.isProbing()) {
            activity.rest(IDLE_REST);
        }
        health.judge(groups.get().map(Groups::vitals).orElse(List.of()), witnesses.trouble().or(neighbours::clockTrouble),
                neighbours.cannotCallOut());
        groups.get().ifPresent(all -> readiness.judge(all.vitals(), all.catalogue().layout(), all.peers()::lastStatus));
        if (health.needsWatching() || !readiness.obstacles().isEmpty()) {
            activity.note();
        }
    }

    private void syncWatermarks() {
        boolean isProbe = activity.rest(ROUND.multipliedBy(ROUNDS_PER_PROBE - 1)) || syncRounds++ % ROUNDS_PER_PROBE == 0;
        groups.get().ifPresent(all -> all.syncWatermarks(isProbe, health::watchDisk, health::probeDisk));
    }

    private void scrub() throws IOException {
        if (clock.getAsLong() - coldScrubNanos >= timeouts.election().toNanos() * ELECTION_TIMEOUTS_PER_COLD_SCRUB) {
            coldScrubNanos = clock.getAsLong();
            data.dropCachedPages();
        }
        data.mendIdentity();
        groups.get().ifPresent(Groups::scrub);
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
