package io.leasehold.trials;

import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Delivery;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// What one client does in one bout: its threads work on a map and two queues, each operation noted before and after.
///
/// When the session has ended, since this process was stopped for too long or the node is gone, the client connects a new one.
final class Labour {
    static final int THREADS = 2;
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

    private final Notebook notebook;
    private final Link link;
    private final String node;
    private final int bout;
    private final long firstValue;
    private final Fault fault;
    private final List<Thread> threads = new ArrayList<>();
    private @Nullable Tools tools;
    private volatile boolean isEnding;
    private volatile long hurriesUntilNanos = System.nanoTime();

    /// @param firstValue values from there on are this client's own
    Labour(Notebook notebook, Link link, String node, int bout, long firstValue, Fault fault) {
        this.notebook = notebook;
        this.link = link;
        this.node = node;
        this.bout = bout;
        this.firstValue = firstValue;
        this.fault = fault;
    }

    void begin() {
        for (int i = 0; i < THREADS; i++) {
            int thread = i;
            threads.add(Thread.ofPlatform().name("labour-" + i).start(() -> work(thread)));
        }
    }

    /// For a moment there is always an operation under way: whoever is struck is to be struck in the middle.
    void hurry() {
        hurriesUntilNanos = System.nanoTime() + HURRY_NANOS;
        threads.forEach(LockSupport::unpark);
    }

    /// Returns when all threads have ended and everything is closed.
    void end() throws InterruptedException {
        isEnding = true;
        threads.forEach(LockSupport::unpark);
        for (Thread thread : threads) {
            thread.join();
        }
        if (tools != null) {
            tools.close();
        }
        notebook.rests();
    }

    private void work(int thread) {
        Random random = new Random(firstValue + thread);
        Tools mine = null;
        for (long value = firstValue + thread; !isEnding; value += THREADS) {
            try {
                if (mine == null) {
                    mine = open();
                    notebook.works(thread);
                }
                operate(mine, thread, random, value);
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

    private void operate(Tools mine, int thread, Random random, long value) {
        switch (random.nextInt(6)) {
            case 0 -> enqueue(mine.fifo(), thread, Note.FIFO, value);
            case 1 -> noted(notebook.call(thread, Kind.DEQUEUE, Note.FIFO, NONE, NONE), () -> orNone(mine.fifo().poll()));
            case 2 -> enqueue(mine.jobs(), thread, Note.JOBS, value);
            case 3 -> doJob(mine.jobs(), thread);
            default -> operate(mine.map(), thread, random, value);
        }
    }

    private void enqueue(RemoteQueue<Long> queue, int thread, long name, long value) {
        Notebook.Page page = notebook.call(thread, Kind.ENQUEUE, name, value, NONE);
        if (fault == Fault.EARLY_ACKNOWLEDGEMENT) {
            page.answered(1);
            queue.add(value);
        } else {
            noted(page, () -> queue.add(value) ? 1L : 0);
        }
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
            noted(notebook.call(thread, Kind.DEQUEUE, Note.JOBS, job.value(), NONE), () -> job.acknowledge() ? job.value() : NONE);
        }
    }

    private void operate(RemoteHashMap<Long, Long> map, int thread, Random random, long value) {
        long key = System.nanoTime() / NEXT_KEY_NANOS + random.nextInt(KEYS_AT_ONCE);
        Kind kind = MAP_KINDS.get(random.nextInt(MAP_KINDS.size()));
        // What the key held a moment ago, so that conditional operations have a chance.
        long expected = kind == Kind.REMOVE_IF || kind == Kind.REPLACE_IF
                ? noted(notebook.call(thread, Kind.GET, key, NONE, NONE), () -> orNone(map.get(key))) : value;
        Notebook.Page page = notebook.call(thread, kind, key, expected, value);
        noted(page, () -> switch (kind) {
            case GET -> orNone(map.get(key));
            case PUT -> orNone(map.put(key, value));
            case SET -> {
                map.set(key, value);
                yield NONE;
            }
            case PUT_IF_ABSENT -> orNone(map.putIfAbsent(key, value));
            case REMOVE -> orNone(map.remove(key));
            case REMOVE_IF -> map.remove(key, expected) ? 1L : 0;
            case REPLACE -> orNone(map.replace(key, value));
            case REPLACE_IF -> map.replace(key, expected, value) ? 1L : 0;
            case COMPUTE -> orNone(map.compute(key, (_, present) -> {
                Long made = value % 5 == 0 ? null : (Long) value;
                page.called(orNone(present), orNone(made));
                return made;
            }));
            default -> throw new AssertionError(kind);
        });
    }

    private static long noted(Notebook.Page page, Callable<Long> operation) {
        try {
            long result = operation.call();
            page.answered(result);
            return result;
        } catch (LeaseException e) {
            page.failed(e.effect() == LeaseException.Effect.UNKNOWN);
            throw e;
        } catch (RuntimeException e) {
            page.failed(true);
            throw e;
        } catch (Exception e) {
            throw new AssertionError("no operation throws it", e);
        }
    }

    private static long orNone(@Nullable Long value) {
        return value == null ? NONE : value;
    }
}
