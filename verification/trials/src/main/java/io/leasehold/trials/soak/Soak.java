package io.leasehold.trials.soak;

import com.google.common.base.Throwables;
import io.leasehold.trials.driver.Harness;
import io.leasehold.trials.driver.TrialDriver;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Disturbs a deployment under load, then removes all data and checks that the memory comes back. The first finding ends it.
///
/// An operation that fails on an unreachable or full node, or times out after losing a lease, must have no effect. One with an unknown
/// outcome may have happened, and any other exception is a finding.
final class Soak implements Harness<Disturbance> {
    private static final Duration TICK = Duration.ofMillis(20);
    private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int SAMPLES_PER_LINE = 5;
    /// A burst has to outlast the pause of a driver.
    private static final int BURST_MILLIS_MIN = 50;
    private static final int BURST_MILLIS_MAX = 100;
    /// These come before the first disturbance, so that even a short run holds more data than may be left at its end.
    private static final int FILL_OPERATIONS = 600;
    private static final double LEFTOVER_SHARE_MAX = 0.02;
    private static final Duration RECLAIM_TIMEOUT = Duration.ofSeconds(60);

    private final Plan plan;
    private final Tally tally;
    private final Targets targets;
    private final SampleLog log;
    private final Consumer<String> progress;
    private final Ledger ledger = Ledger.empty();
    private final Load load = new Load();
    private final Random random;
    private final long startNanos = System.nanoTime();
    private long nextSampleNanos = startNanos;
    private long samples;
    private long usedBytes;
    private long initialBytes;
    private long firstDueNanos;
    private int disturbances;
    private List<Driver> drivers = List.of();
    private List<Thread> working = List.of();

    private interface Job {
        void run(Driver driver) throws InterruptedException;
    }

    private Soak(Plan plan, Tally tally, Targets targets, SampleLog log, Consumer<String> progress) {
        this.plan = plan;
        this.tally = tally;
        this.targets = targets;
        this.log = log;
        this.progress = progress;
        random = new Random(plan.seed());
    }

    /// Runs a soak. Its processes have ended when it returns.
    static Tally run(Plan plan, Consumer<String> progress) throws IOException {
        Tally tally = new Tally();
        try (SampleLog log = new SampleLog(plan.directory()); Targets targets = new Targets(plan, tally)) {
            Soak soak = new Soak(plan, tally, targets, log, progress);
            try {
                TrialDriver.run(soak, soak.scenes(), tally.journal());
            } finally {
                soak.load.end();
            }
        }
        return tally;
    }

    private Iterator<List<Disturbance>> scenes() {
        return Stream.iterate(0, round -> round + 1).flatMap(round -> Disturbance.round(round, plan.longestOutage(), random).stream())
                .limit(plan.disturbances()).map(List::of).iterator();
    }

    @Override
    public void begin() throws IOException, InterruptedException {
        initialBytes = targets.usedBytes();
        for (int client = 0; client < Plan.CLIENTS; client++) {
            targets.startClient(client);
        }
        drivers = IntStream.range(0, Plan.DRIVERS).mapToObj(number -> new Driver(number, targets, ledger, tally, random.nextLong()))
                .toList();
        require("the clients did not start", targets::isUndisturbed);
        working = start(drivers, driver -> driver.work(load));
        require("the clients make no progress", () -> tally.of(Response.Outcome.ACKNOWLEDGED) >= FILL_OPERATIONS);
        firstDueNanos = System.nanoTime() + plan.interval().toNanos();
    }

    @Override
    public void carryOut(Disturbance next) throws IOException, InterruptedException {
        // The schedule is fixed, so a disturbance that has to wait does not prolong the run.
        long dueNanos = firstDueNanos + disturbances * plan.interval().toNanos();
        require("a client did not start for " + next, () -> System.nanoTime() - dueNanos >= 0 && !targets.isBlocked(next));
        if (!tally.hasFindings()) {
            load.beforeDisturbance(next.client());
            Thread.sleep(random.nextInt(BURST_MILLIS_MIN, BURST_MILLIS_MAX));
            targets.inflict(next);
        }
    }

    /// It does not wait, so that disturbances overlap. Each ends by itself.
    @Override
    public void recover(List<Disturbance> scene) {
        load.afterDisturbance(++disturbances);
    }

    @Override
    public void end() throws IOException, InterruptedException {
        require("the clients did not recover from the last disturbance", targets::isUndisturbed);
        load.end();
        join(working);
        join(start(drivers, Driver::removeOwnData));
        join(start(drivers.subList(0, 1), Driver::removeSharedData));
        if (!tally.hasFindings()) {
            checkMemory();
        }
    }

    private void checkMemory() throws IOException, InterruptedException {
        long limitBytes = initialBytes + (long) (LEFTOVER_SHARE_MAX * plan.nodeBytes());
        long beginNanos = System.nanoTime();
        sample();
        boolean isBack = await(RECLAIM_TIMEOUT, () -> usedBytes <= limitBytes);
        String text = String.format(Locale.ROOT, "%,d KiB before the first client, %,d KiB %.0f s after all was removed; limit %,d KiB",
                initialBytes >> 10, usedBytes >> 10, (System.nanoTime() - beginNanos) / 1e9, limitBytes >> 10);
        tally.noteMemory(text);
        if (!isBack) {
            tally.find("the node's memory did not come back: " + text);
        }
    }

    private List<Thread> start(List<Driver> some, Job job) {
        if (tally.hasFindings()) {
            return List.of();
        }
        return some.stream().map(driver -> Thread.ofPlatform().daemon().name("soak-driver").start(() -> {
            try {
                job.run(driver);
            } catch (InterruptedException | RuntimeException e) {
                tally.find("the checker failed: " + Throwables.getStackTraceAsString(e));
            }
        })).toList();
    }

    private void join(List<Thread> threads) throws IOException, InterruptedException {
        // A driver reports a hang itself, and with more detail, so it gets the time for that.
        if (!await(Plan.HANG.multipliedBy(3), () -> threads.stream().noneMatch(Thread::isAlive))) {
            tally.find("the clients did not finish their operations");
        }
    }

    private void require(String otherwise, BooleanSupplier condition) throws IOException, InterruptedException {
        if (!await(Plan.HANG, condition)) {
            tally.find(otherwise);
        }
    }

    /// Takes samples and ends outages until the condition holds or there is a finding. Returns `false` after the timeout.
    private boolean await(Duration timeout, BooleanSupplier condition) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        while (!tally.hasFindings() && !condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                return false;
            }
            targets.restoreIfDue();
            if (System.nanoTime() - nextSampleNanos >= 0 && !targets.isNodePaused()) {
                sample();
            }
            Thread.sleep(TICK);
        }
        return true;
    }

    private void sample() throws IOException {
        long nowNanos = System.nanoTime();
        Sample sample = Sample.take((nowNanos - startNanos) / 1e9, ledger, targets);
        log.add(sample);
        usedBytes = sample.usedBytes();
        nextSampleNanos = nowNanos + SAMPLE_NANOS;
        if (samples++ % SAMPLES_PER_LINE == 0) {
            progress.accept(String.format(Locale.ROOT, "%5.0f s: %s; %s", sample.seconds(), tally.progress(), sample.progress()));
        }
    }
}
