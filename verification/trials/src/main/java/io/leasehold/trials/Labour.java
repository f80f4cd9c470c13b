package io.leasehold.trials;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Delivery;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import io.leasehold.trials.driver.CallHistory;
import io.leasehold.trials.driver.TrialProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// What one client does in one bout: its threads work on a map and two queues, each operation noted before and after.
///
/// When the session has ended, since this process was stopped for too long or the node is gone, the client connects a new one.
final class Labour {
    /// The queue whose elements are taken at once.
    static final String FIFO = "fifo";
    /// The queue whose elements are acknowledged.
    static final String JOBS = "jobs";
    private static final int THREADS = 2;
    private static final long NONE = Operation.NONE;
    private static final List<Kind> MAP_KINDS = List.of(Kind.GET, Kind.PUT, Kind.SET, Kind.PUT_IF_ABSENT, Kind.REMOVE, Kind.REMOVE_IF,
            Kind.REPLACE, Kind.REPLACE_IF, Kind.COMPUTE);
    /// All clients work on the same few keys, which move on, so that there is both contention and growth.
    private static final int KEYS_AT_ONCE = 32;
    private static final long NEXT_KEY_NANOS = 8_000_000;
    /// Leaves others the machine: there are more processes than processors.
    private static final long PAUSE_NANOS_MAX = 40_000_000;
    /// Longer than it takes to strike.
    private static final long HURRY_NANOS = 100_000_000;

    private final CallHistory history;
    private final Link link;
    private final String node;
    private final int bout;
    private final Fault fault;
    private final List<Thread> threads = new ArrayList<>();
    private @Nullable Tools tools;
    private volatile boolean isEnding;
    private volatile long hurriesUntilNanos = System.nanoTime();

    Labour(CallHistory history, Link link, String node, int bout, Fault fault) {
        this.history = history;
        this.link = link;
        this.node = node;
        this.bout = bout;
        this.fault = fault;
    }

    /// @param process a number that no other process of the torture has
    void begin(int process) {
        for (int i = 0; i < THREADS; i++) {
            int thread = process * THREADS + i;
            threads.add(Thread.ofPlatform().name("labour-" + i).start(() -> work(thread)));
        }
    }

    /// For a moment there is always an operation under way: whoever is struck is to be struck in the middle.
    void hurry() {
        hurriesUntilNanos = System.nanoTime() + HURRY_NANOS;
        threads.forEach(LockSupport::unpark);
    }

    /// Returns when all threads have ended and everything is closed.
    void end() {
        isEnding = true;
        threads.forEach(LockSupport::unpark);
        threads.forEach(Uninterruptibles::joinUninterruptibly);
        if (tools != null) {
            tools.close();
        }
        TrialProcess.tellParent(Diary.RESTS);
    }

    private void work(int thread) {
        Random random = new Random(thread);
        Tools mine = null;
        while (!isEnding) {
            try {
                if (mine == null) {
                    mine = open();
                    TrialProcess.tellParent(Diary.WORKS);
                }
                operate(mine, thread, random);
            } catch (LeaseException | IllegalStateException e) {
                mine = mine == null || mine.work() ? mine : giveUp(mine);
            }
            if (System.nanoTime() - hurriesUntilNanos >= 0) {
                LockSupport.parkNanos(random.nextLong(PAUSE_NANOS_MAX));
            }
        }
    }

    private synchronized Tools open() {
        if (tools == null) {
            tools = Tools.open(node, link, bout);
        }
        return tools;
    }

    private synchronized @Nullable Tools giveUp(Tools broken) {
        if (tools == broken) {
            tools = null;
            broken.close();
        }
        return null;
    }

    private void operate(Tools mine, int thread, Random random) {
        switch (random.nextInt(6)) {
            case 0 -> enqueue(mine.fifo(), thread, FIFO);
            case 1 -> history.call(thread, Kind.DEQUEUE, FIFO, _ -> orNone(mine.fifo().poll()));
            case 2 -> enqueue(mine.jobs(), thread, JOBS);
            case 3 -> doJob(mine.jobs(), thread);
            default -> operate(mine.map(), thread, random);
        }
    }

    private void enqueue(RemoteQueue<Long> queue, int thread, String name) {
        List<Long> late = new ArrayList<>();
        Collection<Long> target = fault == Fault.EARLY_ACKNOWLEDGEMENT ? late : queue;
        history.call(thread, Kind.ENQUEUE, name, call -> target.add(call.argument()) ? 1 : 0);
        late.forEach(queue::add);
    }

    /// The note of a job names it before it is acknowledged: if this process dies now, it may be done or come back.
    private void doJob(RemoteQueue<Long> jobs, int thread) {
        Delivery<Long> job;
        try {
            job = jobs.receive(Duration.ZERO);
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts this thread", e);
        }
        if (job != null) {
            acknowledge(history, thread, job);
        }
    }

    /// Returns the job's value, or [Operation#NONE] if it has gone to another.
    static long acknowledge(CallHistory history, int client, Delivery<Long> job) {
        return history.call(client, Kind.DEQUEUE, JOBS, call -> {
            history.amend(call, job.value(), NONE);
            return job.acknowledge() ? job.value() : NONE;
        });
    }

    private void operate(RemoteHashMap<Long, Long> map, int thread, Random random) {
        long key = System.nanoTime() / NEXT_KEY_NANOS + random.nextInt(KEYS_AT_ONCE);
        Kind kind = MAP_KINDS.get(random.nextInt(MAP_KINDS.size()));
        // What the key held a moment ago, so that conditional operations have a chance.
        if (kind == Kind.REMOVE_IF || kind == Kind.REPLACE_IF) {
            history.call(thread, Kind.GET, Long.toString(key), CallHistory.on(map, key));
        }
        history.call(thread, kind, Long.toString(key), switch (kind) {
            case SET -> call -> {
                map.set(key, call.argument());
                return NONE;
            };
            case COMPUTE -> call -> orNone(map.compute(key, (_, present) -> {
                Long made = call.argument() % 5 == 0 ? null : (Long) call.argument();
                history.amend(call, orNone(present), orNone(made));
                return made;
            }));
            default -> CallHistory.on(map, key);
        });
    }

    static long orNone(@Nullable Long value) {
        return value == null ? NONE : value;
    }
}
