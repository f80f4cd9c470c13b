package io.leasehold.benchmarks.workload;

import com.google.errorprone.annotations.Immutable;
import io.leasehold.rdma.Link;

/// The workloads of `bench everyday` in the order in which they run, each with its targets as multiples of Redis's speed.
public enum EverydayRow {
    CONNECT(Group.PHASES, "connect and first put", 1, 1, 1, 0),
    COLD_MIXED(Group.PHASES, "first 3 s of 16 threads, half put", 16, 1, 1, 0),
    FIRST_PUTS(Group.SMALL_ENTRIES, "first puts of a new JVM", 1, 1.5, 0.8, 0.5),
    LOAD(Group.SMALL_ENTRIES, "load by putAll of 1,000", 1, 1.5, 1.2, 0.8),
    COLD_GET(Group.PHASES, "first 3 s of get", 1, 15, 0, 0),
    GET(Group.SMALL_ENTRIES, "get, 1 thread", 1, 20, 1.5, 1),
    MIXED(Group.SMALL_ENTRIES, "half get, half put, 1 thread", 1, 6, 1.2, 0.8),
    THREADS(Group.SMALL_ENTRIES, "the same, 16 threads on 2 sessions", 16, 4, 1.5, 0.8),
    VIRTUAL(Group.SMALL_ENTRIES, "the same, 200 virtual threads", 200, 6, 4, 2),
    HOT_KEY(Group.SMALL_ENTRIES, "merge on one key, 16 threads", 16, 1.5, 1, 0.7),
    QUEUE(Group.SMALL_ENTRIES, "queue put then take, 8 threads", 8, 4, 0.9, 0.7),
    BUSY(Group.SMALL_ENTRIES, "half put, 4 threads, busy cores", 4, 1.5, 0.9, 0.6),
    RELOAD(Group.PHASES, "putAll of 1,000, warm", 1, 1.1, 1.1, 0),
    /// Its targets are for the median latency over shared memory, and for the processor time over TCP.
    PACED(Group.PHASES, "1,000 a second", 1, 10, 1, 0),
    AFTER_REST(Group.PHASES, "20 gets after a rest", 1, 0.9, 0.9, 0),
    SET_32K(Group.SHAPES, "set 32 KiB", 1, 0.8, 0.8, 0),
    GET_32K(Group.SHAPES, "get 32 KiB", 1, 0.8, 0.8, 0),
    SET_1M(Group.SHAPES, "set 1 MiB", 1, 0.8, 0.8, 0),
    GET_1M(Group.SHAPES, "get 1 MiB", 1, 0.8, 0.8, 0),
    GET_ALL(Group.SHAPES, "getAll of 100", 1, 0.8, 0.8, 0),
    SCAN(Group.SHAPES, "scan of 20,000", 1, 0.8, 0.8, 0),
    ASYNC(Group.SHAPES, "1,000 asynchronous gets", 1, 1, 1, 0),
    QUEUE_BATCH(Group.SHAPES, "queue, 64 at once", 1, 0.8, 0.8, 0),
    SHORT_LIFE(Group.IDIOMS, "make, write and destroy a map", 1, 0, 0, 0),
    OPEN(Group.IDIOMS, "open a map and get", 1, 0, 0, 0),
    CLEAR(Group.IDIOMS, "putAll of 100 and clear", 1, 0, 0, 0),
    JOB(Group.IDIOMS, "add, receive and acknowledge a job", 1, 0.7, 0.7, 0),
    LOCK(Group.IDIOMS, "lock and unlock a new name", 1, 0.9, 0.9, 0),
    REFUSED_LOCK(Group.IDIOMS, "refused tryLock", 1, 0.9, 0.9, 0),
    HOT_LOCK(Group.IDIOMS, "one lock, 4 threads on 2 sessions", 4, 0, 0, 0),
    PERMIT(Group.COORDINATION, "take and return a permit", 1, 0, 0, 0),
    ELECTION(Group.COORDINATION, "join, lead and leave", 1, 0, 0, 0),
    RATE_LIMIT(Group.COORDINATION, "ask a rate limiter", 1, 0, 0, 0),
    EVENT(Group.COORDINATION, "a map's change to its listener", 1, 0, 0, 0),
    MESSAGE(Group.COORDINATION, "one message to its subscriber", 1, 0, 0, 0),
    PUBLISH(Group.COORDINATION, "100 messages to 1 subscriber", 1, 0.8, 0.8, 0),
    PUBLISH_TO_TEN(Group.COORDINATION, "100 messages to 10 subscribers", 1, 0.8, 0.8, 0),
    /// It is the last, since its second consumer keeps waiting.
    PING_PONG(Group.SHAPES, "queue, ping-pong", 1, 0.8, 0.8, 0);

    /// Rows that have a geometric mean, with its targets.
    public enum Group {
        SMALL_ENTRIES("the rows", 2.5, 1.2, 0.7), PHASES("the phases", 0, 0, 0), SHAPES("the shapes", 2, 1.1, 0),
        IDIOMS("the idioms", 0, 0, 0), COORDINATION("coordination", 0, 0, 0);

        public final String label;
        public final Targets targets;

        Group(String label, double sharedMemory, double tcp, double cluster) {
            this.label = label;
            targets = new Targets(sharedMemory, tcp, cluster);
        }
    }

    /// Zero stands for no target.
    ///
    /// @param cluster for unreplicated nodes over TCP, which share the cores that one Redis has
    @Immutable
    public record Targets(double sharedMemory, double tcp, double cluster) {
        public double of(Link link, int nodes) {
            return nodes > 1 ? cluster : link == Link.TCP ? tcp : link == Link.SHARED_MEMORY ? sharedMemory : 0;
        }
    }

    public final Group group;
    public final String label;
    public final int threads;
    public final Targets targets;

    EverydayRow(Group group, String label, int threads, double sharedMemory, double tcp, double cluster) {
        this.group = group;
        this.label = label;
        this.threads = threads;
        targets = new Targets(sharedMemory, tcp, cluster);
    }

    /// Whether it can run only once in a process, since it measures a first use.
    public boolean runsOnce() {
        return this == FIRST_PUTS || this == LOAD || this == COLD_GET;
    }

    /// Whether each of its turns starts a server and a client.
    public boolean startsProcesses() {
        return this == CONNECT || this == COLD_MIXED;
    }

    /// Whether one map of small entries is all that it uses.
    public boolean needsOnlyMap() {
        return (group == Group.SMALL_ENTRIES || group == Group.PHASES) && this != HOT_KEY && this != QUEUE;
    }
}
