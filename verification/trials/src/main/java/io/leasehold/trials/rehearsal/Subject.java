package io.leasehold.trials.rehearsal;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeRestartedException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A structure, what its users do with it, and the model that judges their results. Thread-safe.
///
/// @param <H> what a user has open
abstract class Subject<H extends AutoCloseable> {
    /// More than an entry of a cache or a job may have.
    static final int TOO_LONG = (1 << 20) + 1;
    /// A call with this timeout fails only if the schedule excuses it.
    static final Duration PATIENT = Duration.ofSeconds(10);
    private static final long RETRY_NANOS = 20_000_000;
    /// No two writes of a process have the same, so a value from another structure or run shows at once.
    private static final AtomicLong VERSIONS = new AtomicLong();

    final String name;
    /// 0 if it is unreplicated.
    final int replicas;
    final Duration timeout;
    final Excuses excuses;
    final List<Upheaval> upheavals = new CopyOnWriteArrayList<>();
    final List<Thread> threads = new CopyOnWriteArrayList<>();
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

    Subject(Setting setting) {
        name = setting.name;
        replicas = setting.replicas;
        timeout = setting.timeout;
        excuses = setting.excuses;
    }

    abstract H open(User user);

    /// Makes a random call, and checks its result.
    abstract void use(H handle, User user) throws InterruptedException;

    /// Reads all that it holds, when its users have stopped.
    abstract void checkAll(H handle, User user);

    /// How many users it can have.
    int usersMax() {
        return Integer.MAX_VALUE;
    }

    /// Whether some calls have a timeout of their own, which is shorter than a fail-over.
    boolean hasTimedCalls() {
        return false;
    }

    /// Whether its handles go on by themselves when it is lost.
    boolean recreates() {
        return false;
    }

    static long nextVersion() {
        return VERSIONS.incrementAndGet();
    }

    /// A value that names its structure, its key and its version. A few are long.
    String text(int key, long version, RandomGenerator random) {
        int draw = random.nextInt(400);
        return text(key, version, draw == 0 ? random.nextInt(1_000_000) : random.nextInt(draw < 20 ? 30_000 : 100));
    }

    String text(int key, long version, int length) {
        return name + "|" + key + "|" + version + "|" + length + "|" + String.valueOf((char) ('a' + version % 26)).repeat(length);
    }

    /// The version of a [#text].
    long versionOf(int key, @Nullable String text) {
        if (text == null) {
            return Register.ABSENT;
        }
        List<String> parts = Splitter.on('|').limit(5).splitToList(text);
        if (parts.size() < 5 || !text.equals(text(key, Long.parseLong(parts.get(2)), Integer.parseInt(parts.get(3))))) {
            throw new AssertionError("key " + key + " has a foreign or damaged value: " + Ascii.truncate(text, 80, "..."));
        }
        return Long.parseLong(parts.get(2));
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

    /// Works until `isOver`, and then until a call succeeds or the structure is known to be lost.
    ///
    /// @param opensOften whether the user has a handle for only a few calls
    final void work(User user, boolean opensOften, long paceNanos, BooleanSupplier isOver) {
        H handle = null;
        for (boolean isDone = false; !isDone && complaint == null;) {
            while (isResting && !isOver.getAsBoolean()) {
                Site.pass(Duration.ofMillis(50));
            }
            boolean isLast = isOver.getAsBoolean();
            boolean closes = opensOften && user.chance(3);
            long begin = Span.now();
            try {
                handle = handle != null ? handle : open(user);
                use(handle, user);
                operations.increment();
                isDone = isLast;
                LockSupport.parkNanos(user.random.nextLong(paceNanos));
            } catch (InterruptedException | CallbackFailure _) {
                // The next call begins afresh.
            } catch (RuntimeException e) {
                boolean isGone = !(e instanceof CancellationException && Thread.interrupted()) && judge(unwrap(e), begin);
                // An old handle is most dangerous once it has failed, so some users go on with theirs for a while.
                closes |= isGone && !recreates() && user.chance(3);
                isDone = isLast && isGone && replicas == 0 && !recreates();
                lastFailure = e;
                LockSupport.parkNanos(RETRY_NANOS);
            }
            boolean _ = Thread.interrupted();
            if (handle != null && (closes || isDone)) {
                close(handle);
                handle = null;
            }
        }
    }

    private void close(H handle) {
        long begin = Span.now();
        try {
            handle.close();
        } catch (RuntimeException e) {
            boolean _ = judge(unwrap(e), begin);
        } catch (Exception e) {
            throw new AssertionError("a handle cannot be closed", e);
        }
    }

    /// Returns whether the failure says that the handle is of no further use, and throws it unless the schedule explains it.
    final boolean judge(RuntimeException failure, long begin) {
        boolean isExcused = switch (failure) {
            case NoSuchNameException _, NodeRestartedException _ -> !upheavals.isEmpty();
            case AccessDeniedException _ -> excuses.covers(Harm.REFUSAL, begin);
            case CapacityException _ -> isCapped || excuses.covers(Harm.SHORTAGE, begin);
            case LeaseExpiredException _ -> !upheavals.isEmpty() || mayBeAway(begin);
            case NodeUnavailableException _ when hasTimedCalls() && excuses.covers(Harm.ONE_NODE_AWAY, begin) -> true;
            case LeaseException _ -> timeout.compareTo(PATIENT) < 0 || mayBeAway(begin) || (replicas == 0 && !upheavals.isEmpty());
            case IllegalArgumentException _ -> !upheavals.isEmpty() && excuses.covers(Harm.FEWER_MEMBERS, begin)
                    && String.valueOf(failure.getMessage()).startsWith("'" + name + "' needs " + replicas + " durable nodes");
            default -> false;
        };
        if (!isExcused) {
            throw new AssertionError(failure + ", which the schedule does not explain, in a call from " + Span.seconds(begin), failure);
        }
        return failure instanceof NoSuchNameException || failure instanceof NodeRestartedException
                || failure instanceof LeaseExpiredException;
    }

    /// Whether it may have been out of reach at some time since `begin`.
    final boolean mayBeAway(long begin) {
        return excuses.covers(Harm.OUTAGE, begin) || (replicas < 3 && excuses.covers(Harm.ONE_NODE_AWAY, begin));
    }

    /// Reads all that it holds through a new handle. What a restart has left in part is destroyed first, as the manual says.
    final void checkAll(User user) {
        Await.until(TestCluster.LONG, name + " can be read", () -> {
            H handle = null;
            long begin = Span.now();
            try {
                handle = open(user);
                checkAll(handle, user);
                return true;
            } catch (RuntimeException e) {
                lastFailure = e;
                if (judge(unwrap(e), begin) && replicas == 0 && !recreates()) {
                    destroy(user.client());
                }
                return false;
            } finally {
                Optional.ofNullable(handle).ifPresent(this::close);
            }
        });
    }

    private void destroy(Leasehold client) {
        Upheaval destruction = new Upheaval("the destroy of what is left", null);
        upheavals.add(destruction);
        try {
            client.describe(name).ifPresent(client::destroy);
        } catch (LeaseException e) {
            lastFailure = e;
        }
        destruction.end();
    }

    /// The options that it has drawn.
    String options() {
        return "";
    }

    @Override
    public final String toString() {
        return name + " (" + replicas + " replicas, timeout " + timeout.toSeconds() + " s" + options() + ")";
    }
}
