package io.leasehold.rdma.internal.shared;

import io.leasehold.rdma.internal.NicClock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/// The one place where the library creates threads. Each has a name that begins with `leasehold-`.
///
/// The JDK does not preempt virtual threads, so the application's can occupy all carriers indefinitely. It can also hang while virtual
/// threads load classes. Jobs therefore run on [Workers]. Each kind of job has its own pool, so that no job waits behind a slower kind.
public final class Threads {
    /// The most platform threads of one kind.
    public static final int WORKERS_MAX = 64;

    private static final Workers UPKEEP = Workers.overflowing(WORKERS_MAX, true);
    private static final Workers WAITERS = Workers.overflowing(WORKERS_MAX, true);
    private static final Workers LISTENERS = Workers.overflowing(WORKERS_MAX, true);
    private static final Workers CALLBACKS = Workers.overflowing(WORKERS_MAX, false);
    private static final Workers CHORES = Workers.overflowing(WORKERS_MAX, false);
    private static final Workers TASKS = Workers.overflowing(WORKERS_MAX, false);
    private static final Workers SENDERS = Workers.overflowing(WORKERS_MAX, false);
    private static final Workers LOADERS = Workers.overflowing(WORKERS_MAX, false);
    /// Each connection has one such job at most.
    private static final Workers READERS = Workers.overflowing(Integer.MAX_VALUE, true);
    private static final ThreadLocal<Boolean> IS_VITAL = ThreadLocal.withInitial(() -> false);

    /// Runs jobs in the background, under one name.
    public interface Starter {
        void start(Runnable job);
    }

    private Threads() {
    }

    /// Only for the jobs of a full pool, for waiting until a connection ends, and for the [CarrierWatch].
    public static Thread.Builder.OfVirtual virtual(String name) {
        return Thread.ofVirtual().name(name);
    }

    /// Platform threads that do not keep the process alive.
    public static Thread.Builder.OfPlatform daemon(String name) {
        return Thread.ofPlatform().daemon().name(name);
    }

    /// For the library's own jobs, which end within a timeout: renewals, connections, and the chores of a node.
    public static Starter upkeep(String name) {
        return job -> UPKEEP.start(name, job);
    }

    /// For jobs that wait at a node on behalf of a caller.
    public static Starter waiter(String name) {
        return job -> WAITERS.start(name, job);
    }

    /// For jobs that read a connection on behalf of all its callers.
    public static Starter reader(String name) {
        return job -> READERS.start(name, job);
    }

    /// For jobs that run a listener of the application, or wait for a node on its behalf.
    public static Starter listener(String name) {
        return job -> LISTENERS.start(name, job);
    }

    /// For the application's callbacks, which may block for any time.
    public static Starter callback(String name) {
        return job -> CALLBACKS.start(name, job);
    }

    /// For a handle's housekeeping, on which no lease depends.
    public static Starter chore(String name) {
        return job -> CHORES.start(name, job);
    }

    /// For operations that the application has asked for, which may run its functions and the stages of its futures.
    public static Starter task(String name) {
        return job -> TASKS.start(name, job);
    }

    /// For the jobs that send a handle's asynchronous operations, and must not wait behind the application's functions.
    public static Starter sender(String name) {
        return job -> SENDERS.start(name, job);
    }

    /// For one job that runs the application's loader, which may read its tenant or user from an [InheritableThreadLocal]. The job inherits
    /// from the thread that calls this method, whichever thread starts it.
    public static Starter loader(String name) {
        return LOADERS.inheriting(name);
    }

    public static Timer timer(String name) {
        return new Timer(name, NicClock::nanos);
    }

    /// Has the [CarrierWatch] guard this process until [#stopWatching] is called for each of its users.
    public static void watchCarriers(Object user) {
        if (needsWatch()) {
            CarrierWatch.add(user);
        }
    }

    public static void stopWatching(Object user) {
        if (needsWatch()) {
            CarrierWatch.remove(user);
        }
    }

    /// JDK 26 has mended the hang. A simulation, which has a scheduler of its own, replaces the calls of this method.
    private static boolean needsWatch() {
        return Runtime.version().feature() == 25 && ModuleLayer.boot().findModule("jdk.management").isPresent();
    }

    /// Returns the result of a step that blocks while it holds something which a renewal needs. A virtual thread has `starter` run it,
    /// since it might not get a carrier again to let that go.
    public static <T> T offCarrier(Starter starter, Supplier<T> step) {
        return isVirtual() ? await(CompletableFuture.supplyAsync(step, starter::start)) : step.get();
    }

    /// As `join`, but throws the job's own exception.
    public static <T> T await(CompletableFuture<T> job) {
        try {
            return job.join();
        } catch (CompletionException e) {
            switch (e.getCause()) {
                case RuntimeException cause -> throw cause;
                case Error cause -> throw cause;
                case null, default -> throw e;
            }
        }
    }

    /// Whether the calling thread runs a timer or one of the library's jobs, and so must not take on the application's work or wait for
    /// its turn behind the application's threads.
    public static boolean isVital() {
        return IS_VITAL.get();
    }

    static void markVital() {
        IS_VITAL.set(true);
    }

    /// A simulation, whose threads are all virtual, replaces the calls of this method.
    static boolean isVirtual() {
        return Thread.currentThread().isVirtual();
    }
}
