package io.leasehold.testkit.simulation;

import java.lang.foreign.Arena;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/// Where calls go that [Rewriter] has taken from the system: to the simulation, if a thread of it makes them.
///
/// The boot loader loads this class, so that the JDK's own classes can call it; it refers to nothing but the JDK.
public final class Redirected {
    private static final Instant BEGINNING = Instant.ofEpochSecond(1_800_000_000);

    private static final Queue<Object> KEPT = new ConcurrentLinkedQueue<>();
    private static volatile @Nullable World world;

    /// What a simulation answers.
    public interface World {
        /// In place of [System#nanoTime()], for what works within one machine: the JDK, and devices.
        long nanoTime();

        /// In place of [System#nanoTime()], for what has a clock of its own: each process.
        long processTime();

        /// In place of [Thread#threadId()] of the calling thread, which some choose places by.
        long threadId();

        /// In place of a platform thread, not yet started.
        Thread thread(@Nullable String name, Runnable task);

        /// In place of [Arena#ofShared()].
        Arena sharedArena();

        /// In place of an object that a process has one of, and this JVM one for all simulated processes.
        Object own(Object shared);
    }

    private Redirected() {
    }

    /// Has `newWorld` answer from now on; `null` for the system.
    public static void to(@Nullable World newWorld) {
        world = newWorld;
        KEPT.clear();
    }

    /// Whether the calling thread is simulated: all virtual threads are, while there is a simulation.
    public static boolean isSimulated() {
        return world != null && Thread.currentThread().isVirtual();
    }

    /// The simulation's time.
    public static long nanoTime() {
        World now = world;
        return now != null && Thread.currentThread().isVirtual() ? now.nanoTime() : System.nanoTime();
    }

    /// The time by the clock of the simulated process that asks.
    public static long processTime() {
        World now = world;
        return now != null && Thread.currentThread().isVirtual() ? now.processTime() : System.nanoTime();
    }

    /// In place of [InstantSource#system()]. A process's wall clock lags by as much as its monotonic one is ahead.
    public static InstantSource wallClock() {
        return () -> isSimulated() ? BEGINNING.plusNanos(2 * nanoTime() - processTime()) : Instant.now();
    }

    /// The number of `thread`, counted from the beginning of the simulation.
    public static long threadId(Thread thread) {
        World now = world;
        return now != null && thread.isVirtual() && thread == Thread.currentThread() ? now.threadId() : thread.threadId();
    }

    /// A thread of the simulation that counts as a platform thread.
    public static Thread thread(@Nullable String name, Runnable task) {
        World now = world;
        if (now == null) {
            throw new IllegalStateException("no simulation");
        }
        return now.thread(name, task);
    }

    /// Memory that is freed with the simulation at the latest.
    public static Arena sharedArena() {
        World now = world;
        return now != null && Thread.currentThread().isVirtual() ? now.sharedArena() : Arena.ofShared();
    }

    /// What the calling process has in place of `shared`.
    public static Object own(Object shared) {
        World now = world;
        return now != null && Thread.currentThread().isVirtual() ? now.own(shared) : shared;
    }

    /// Keeps the target of a weak reference until the simulation ends, because no seed says when the garbage collector runs.
    public static void keep(@Nullable Object referent) {
        if (referent != null && isSimulated()) {
            KEPT.add(referent);
        }
    }
}
