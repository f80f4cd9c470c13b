package io.leasehold.trials.rehearsal;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Leasehold;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A structure, what its users do with it, and the model that judges their results. Thread-safe.
///
/// @param <H> what a user has open
abstract class RehearsedStructure<H extends AutoCloseable> {
    /// More than an entry of a cache or a job may have.
    static final int TOO_LONG = (1 << 20) + 1;
    /// A call with this timeout fails only if the schedule excuses it.
    static final Duration PATIENT = Duration.ofSeconds(10);

    final String name;
    /// 0 if it is unreplicated.
    final int replicas;
    final Duration timeout;
    /// Whether its handles go on by themselves when it is lost.
    final boolean recreates;
    final Values values;
    final Excuses excuses;
    final List<Upheaval> upheavals = new CopyOnWriteArrayList<>();
    final List<Thread> threads = new CopyOnWriteArrayList<>();
    /// The threads that have seen [#isResting].
    final Set<Thread> resting = ConcurrentHashMap.newKeySet();
    final LongAdder operations = new LongAdder();
    /// What a callback has found, which cannot throw to a user.
    volatile @Nullable AssertionError complaint;
    volatile @Nullable RuntimeException lastFailure;
    /// Whether the operator may have given it a capacity.
    volatile boolean isCapped;
    /// Whether its users leave their handles alone.
    volatile boolean isResting;

    /// What all kinds draw.
    record Setting(String name, boolean mayHavePartitions, boolean mayRecreate, int replicas, Duration timeout, Excuses excuses,
            RandomGenerator random) {
        /// Whether its handles have `recreateIfLost`.
        boolean drawRecreates() {
            return replicas == 0 && random.nextBoolean() && mayRecreate;
        }
    }

    /// One thread of an application.
    ///
    /// @param isNewRelease whether it has the newer of two records and of two settings
    record User(int number, Leasehold client, boolean isNewRelease, RandomGenerator random) {
        boolean chance(int oneIn) {
            return random.nextInt(oneIn) == 0;
        }
    }

    /// What a function of the application throws on purpose.
    static final class CallbackFailure extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    RehearsedStructure(Setting setting, boolean recreates) {
        this.recreates = recreates;
        values = new Values(setting.name);
        name = setting.name;
        replicas = setting.replicas;
        timeout = setting.timeout;
        excuses = setting.excuses;
    }

    abstract H open(User user);

    /// Makes a random call, and checks its result.
    abstract void use(H handle, User user);

    /// Reads all that it holds, when its users have stopped.
    abstract void checkAll(H handle, User user);

    /// Notes that the close of a handle has reported a possible loss.
    void noteDoubtAtClose(OutcomeUnknownException doubt) {
    }

    /// How many users it can have.
    int usersMax() {
        return Integer.MAX_VALUE;
    }

    /// The longest pause of a user between two calls.
    long paceNanos(long usualNanos) {
        return usualNanos;
    }

    /// When the call began whose outcome the next [#use] reports.
    long beginOfCall(H handle) {
        return Span.now();
    }

    static RuntimeException unwrap(RuntimeException failure) {
        return failure instanceof CompletionException && failure.getCause() instanceof RuntimeException cause ? cause : failure;
    }

    /// Runs a call that must refuse its input.
    static void expectRefusal(Runnable call) {
        try {
            call.run();
        } catch (IllegalArgumentException _) {
            return;
        }
        throw new AssertionError("a value over the limit was accepted");
    }

    /// Whether an upheaval may have destroyed a part, whose rest blocks the name until a destroy or a restore has succeeded.
    final boolean mayBeLostInPart(long begin) {
        return replicas == 0 && !recreates && upheavals.stream().anyMatch(loss -> !loss.isComplete() && upheavals.stream()
                .noneMatch(cure -> cure.isComplete() && cure.span.begin > loss.span.end() && cure.span.end() < begin));
    }

    /// Whether it may be gone for a call from `begin`, through a handle that was opened at `opened`.
    final boolean mayBeGone(long opened, long begin) {
        long since = (recreates ? begin : opened) - Excuses.GRACE_NANOS;
        return mayBeLostInPart(opened) || upheavals.stream().anyMatch(upheaval -> upheaval.span.end() > since);
    }

    /// Whether it may have been out of reach at some time since `begin`.
    final boolean mayBeAway(long begin) {
        return excuses.covers(FailureExcuse.OUTAGE, begin) || (replicas < 3 && excuses.covers(FailureExcuse.ONE_NODE_AWAY, begin))
                || (replicas == 0 && excuses.covers(FailureExcuse.VOLATILE_OUTAGE, begin));
    }

    /// The options that it has drawn.
    String options() {
        return "";
    }

    @Override
    public final String toString() {
        return name + " (" + replicas + " replicas, timeout " + timeout.toSeconds() + " s, recreates " + recreates + options() + ")";
    }
}
