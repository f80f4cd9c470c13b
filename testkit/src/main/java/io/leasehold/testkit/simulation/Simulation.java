package io.leasehold.testkit.simulation;

import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Runs the threads of several processes one at a time on one thread, in an order that follows from a seed, in virtual time.
///
/// All threads are virtual ones whose scheduler this is: whenever one waits, yields or ends, the seed chooses who is next. When
/// nobody can go on, the clock jumps to the next moment at which somebody waits for it. The JVM must have been started by
/// [SimulationJvm]. One simulation at a time.
public final class Simulation implements Redirected.World {
    /// What reading a clock takes: loops that wait for a time end.
    private static final long READ_NANOS = 100;
    private static final int STEP_NANOS_MAX = 2_000;
    /// Who yields again and again waits for something, and looks again after so long, then after twice that, and so on.
    private static final int YIELD_NANOS = 500;
    private static final int YIELD_DOUBLINGS = 6;
    private static final long START_NANOS = 1_000_000_000_000L;
    /// A run in which so much virtual time passes hangs.
    private static final long HANG_NANOS = 600_000_000_000L;
    /// How names of threads begin that are the device's own: it goes on when its process is stopped.
    private static final String FABRIC_THREAD = "leasehold-nic";
    private static final SimulatedArena.Pool MEMORY = new SimulatedArena.Pool();
    private static final long STEPS_MAX = 2_000_000;
    /// In real time: who does not get a monitor by then waits for a thread of the simulation.
    private static final long MONITOR_NANOS_MAX = 1_000_000_000;

    private final RandomGenerator order;
    /// Begins the random numbers of each thread.
    private final RandomGenerator threadSeeds;
    private final Processor processor = new Processor();
    private final Map<Runnable, Scheduled> threads = new IdentityHashMap<>();
    private final List<Scheduled> ready = new ArrayList<>();
    private final PriorityQueue<VirtualTimer> timers = new PriorityQueue<>();
    private final ConcurrentLinkedQueue<Runnable> fromOutside = new ConcurrentLinkedQueue<>();
    private final Thread carrier = Thread.currentThread();
    private final SimulatedProcess harness;
    /// What devices do by themselves: it goes on whoever stops.
    private final SimulatedProcess fabric;
    private final long stepsMax;
    private final Trace trace = new Trace();
    private long nowNanos = START_NANOS;
    private long numbers;
    private long steps;
    private long fingerprint;
    private @Nullable Scheduled current;
    private @Nullable SimulatedProcess starting;
    private @Nullable Throwable failure;

    /// A simulation whose every decision follows from `seed`.
    public Simulation(long seed) {
        this(seed, STEPS_MAX);
    }

    /// As [#Simulation(long)], for a large run, which counts as hanging only after `stepsMax` steps.
    public Simulation(long seed, long stepsMax) {
        this.stepsMax = stepsMax;
        order = new SplittableRandom(seed);
        harness = process("harness", 0, 0);
        fabric = process("fabric", 0, 0);
        threadSeeds = new SplittableRandom(seed + 1);
        MEMORY.reset();
        SeededRandom.seed(seed);
    }

    /// A new process.
    ///
    /// @param offsetNanos what its clock shows more than others
    /// @param drift how much faster it runs: 1e-4 gains 100 µs a second
    public SimulatedProcess process(String name, long offsetNanos, double drift) {
        return new SimulatedProcess(this, name, offsetNanos, drift);
    }

    /// Runs `main` on a thread of its own, and then waits for all other threads to end.
    ///
    /// @throws AssertionError if `main` failed, a thread failed or there is one that does not end
    public void run(Runnable main) {
        Redirected.to(this);
        TracedLog.to(this);
        try {
            boolean[] ended = new boolean[1];
            start(harness, "main", () -> {
                main.run();
                ended[0] = true;
            });
            while (failure == null && step()) {
                if (steps > stepsMax || nowNanos - START_NANOS > HANG_NANOS) {
                    throw new AssertionError("does not end: " + steps + " steps, " + elapsedMillis() + " ms\n" + stacks());
                }
            }
            if (failure != null) {
                throw new AssertionError(failure.toString(), failure);
            }
            if (!ended[0]) {
                throw new AssertionError("everybody waits for ever\n" + stacks());
            }
        } finally {
            Redirected.to(null);
            TracedLog.to(null);
        }
    }

    /// Has one thread go on, or the clock.
    ///
    /// @return whether there was something to do
    private boolean step() {
        for (Runnable late = fromOutside.poll(); late != null; late = fromOutside.poll()) {
            processor.execute(late);
        }
        while (!timers.isEmpty() && (timers.peek().isCancelled() || timers.peek().atNanos <= nowNanos)) {
            VirtualTimer due = timers.poll();
            if (!due.isCancelled()) {
                due.task.run();
            }
        }
        if (ready.isEmpty()) {
            VirtualTimer next = timers.peek();
            if (next != null) {
                nowNanos = Math.max(nowNanos, next.atNanos);
            }
            return next != null;
        }
        int chosen = ready.size() == 1 ? 0 : order.nextInt(ready.size());
        Scheduled thread = ready.get(chosen);
        Scheduled last = ready.removeLast();
        if (chosen < ready.size()) {
            ready.set(chosen, last);
        }
        if (thread.inFabric == 0 && !thread.process.runs()) {
            thread.process.hold(thread);
            return true;
        }
        steps++;
        thread.isDue = false;
        nowNanos += order.nextInt(STEP_NANOS_MAX);
        fingerprint = fingerprint * 31 + chosen + nowNanos;
        current = thread;
        try {
            do {
                thread.continuation.run();
            } while (wasHeldUp(thread));
        } finally {
            current = null;
        }
        if (!thread.isDue) {
            thread.yields = 0;
        }
        if (!thread.thread.isAlive()) {
            threads.remove(thread.continuation);
            thread.process.countThreads(-1);
        }
        return true;
    }

    /// Whether a thread that has just stopped only wanted a monitor that one of the JVM's own threads had, as that which frees what
    /// is garbage, and has it now: then it goes on as if nothing had been, for the seed knows nothing of those threads.
    private boolean wasHeldUp(Scheduled thread) {
        Thread.State state = thread.thread.getState();
        if (state != Thread.State.BLOCKED && (state != Thread.State.RUNNABLE || thread.isDue)) {
            return false;
        }
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < MONITOR_NANOS_MAX) {
            if (fromOutside.remove(thread.continuation)) {
                return true;
            }
            Thread.onSpinWait();
        }
        return false;
    }

    Thread start(SimulatedProcess process, String name, Runnable task) {
        Thread thread = VirtualThreads.on(processor).name(name).unstarted(guarded(task));
        SimulatedProcess before = starting;
        starting = process;
        try {
            thread.start();
        } finally {
            starting = before;
        }
        return thread;
    }

    private Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (Throwable e) {
                if (failure == null) {
                    failure = e;
                }
            }
        };
    }

    void makeReady(Scheduled thread) {
        ready.add(thread);
    }

    /// The process whose thread calls.
    public SimulatedProcess current() {
        Scheduled thread = current;
        return thread == null ? harness : thread.process;
    }

    /// Lets others go on before the caller does something that they may see.
    void yieldBeforeStep() {
        if (current != null) {
            current.yields = 0;
        }
        Thread.yield();
    }

    /// Begins a call into the fabric: it is carried out whatever becomes of the caller's process.
    void enterFabric() {
        if (current != null) {
            current.inFabric++;
        }
    }

    /// Ends a call into the fabric; here the caller stops, if its process has.
    void leaveFabric() {
        Scheduled thread = current;
        if (thread != null && --thread.inFabric == 0 && !thread.process.runs()) {
            Thread.yield();
        }
    }

    /// What the simulation's own clock shows, from 0 at the start.
    public long elapsedNanos() {
        return nowNanos - START_NANOS;
    }

    private long elapsedMillis() {
        return elapsedNanos() / 1_000_000;
    }

    /// Notes what a process does, for [#trace()].
    public void note(SimulatedProcess process, Object event) {
        trace.add(elapsedNanos(), process, event);
    }

    /// The last things that each process did.
    public Trace trace() {
        return trace;
    }

    /// A number that another run has only if it went the same way.
    public long fingerprint() {
        return fingerprint;
    }

    /// How often somebody went on.
    public long steps() {
        return steps;
    }

    /// What the threads that live are doing.
    public String stacks() {
        StringBuilder text = new StringBuilder();
        for (Scheduled one : threads.values()) {
            if (one.thread.isAlive() && !one.process.isDead()) {
                text.append(one.process).append(": ").append(one.thread.getName()).append(' ').append(one.thread.getState()).append('\n');
                for (StackTraceElement frame : one.thread.getStackTrace()) {
                    if (frame.getClassName().startsWith("io.leasehold")) {
                        text.append("    ").append(frame).append('\n');
                    }
                }
            }
        }
        return text.toString();
    }

    @Override
    public long nanoTime() {
        nowNanos += READ_NANOS;
        return nowNanos;
    }

    @Override
    public long processTime() {
        return current().clock(nanoTime());
    }

    @Override
    public long threadId() {
        return current == null ? 0 : current.number;
    }

    @Override
    public Thread thread(@Nullable String name, Runnable task) {
        Thread.Builder.OfVirtual builder = VirtualThreads.on(processor);
        return (name == null ? builder : builder.name(name)).unstarted(guarded(task));
    }

    @Override
    public Arena sharedArena() {
        return MEMORY.arena();
    }

    @Override
    public Object own(Object shared) {
        return current().own(shared);
    }

    /// The scheduler of the virtual threads. It never runs anything itself; it is a pool since a virtual thread asks a pool, and no
    /// other scheduler, to wake it at a time.
    private final class Processor extends ForkJoinPool {
        Processor() {
            super(1);
        }

        @Override
        public void execute(Runnable continuation) {
            if (Thread.currentThread() != carrier && !Thread.currentThread().isVirtual()) {
                // The JVM's own thread, which wakes who waited for a monitor.
                fromOutside.add(continuation);
                return;
            }
            Scheduled next = threads.computeIfAbsent(continuation, one -> {
                Thread thread = VirtualThreads.of(one);
                VirtualThreads.seed(thread, threadSeeds.nextLong());
                SimulatedProcess process = processOf(thread);
                process.countThreads(1);
                return new Scheduled(thread, numbers++, process, one);
            });
            next.isDue = true;
            if (next == current && ++next.yields > 1) {
                int patienceNanos = YIELD_NANOS << Math.min(next.yields, YIELD_DOUBLINGS);
                timers.add(new VirtualTimer(nowNanos + order.nextInt(patienceNanos), numbers++, () -> ready.add(next)));
            } else {
                ready.add(next);
            }
        }

        private SimulatedProcess processOf(Thread thread) {
            if (thread.getName().startsWith(FABRIC_THREAD)) {
                return fabric;
            }
            SimulatedProcess process = starting;
            return process == null ? current() : process;
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            long delayNanos = Math.min(unit.toNanos(delay), Long.MAX_VALUE - nowNanos);
            VirtualTimer timer = new VirtualTimer(nowNanos + delayNanos, numbers++, task);
            timers.add(timer);
            return timer;
        }
    }
}
