package io.leasehold.benchmarks.workload;

import io.leasehold.rdma.Link;

/// The workloads of `bench everyday`, each with its targets as multiples of Redis's throughput.
public enum EverydayRow {
    FIRST_PUTS("first puts of a new JVM", 1, 1.5, 0.8, 0.5),
    LOAD("load by putAll of 1,000", 1, 1.5, 1.2, 0.8),
    GET("get, 1 thread", 1, 8, 1.5, 1),
    MIXED("half get, half put, 1 thread", 1, 6, 1.2, 0.8),
    THREADS("the same, 16 threads on 2 sessions", 16, 4, 1.5, 0.8),
    VIRTUAL("the same, 200 virtual threads", 200, 6, 4, 2),
    HOT_KEY("merge on one key, 16 threads", 16, 1.5, 1, 0.7),
    QUEUE("queue put then take, 8 threads", 8, 4, 0.9, 0.7),
    BUSY("half put, 4 threads, busy cores", 4, 1.5, 0.9, 0.6);

    private final String label;
    private final int threads;
    private final double sharedMemoryTarget;
    private final double tcpTarget;
    private final double clusterTarget;

    EverydayRow(String label, int threads, double sharedMemoryTarget, double tcpTarget, double clusterTarget) {
        this.label = label;
        this.threads = threads;
        this.sharedMemoryTarget = sharedMemoryTarget;
        this.tcpTarget = tcpTarget;
        this.clusterTarget = clusterTarget;
    }

    public String label() {
        return label;
    }

    public int threads() {
        return threads;
    }

    public int sessions() {
        return this == THREADS ? 2 : 1;
    }

    public double target(Link link) {
        return link == Link.TCP ? tcpTarget : sharedMemoryTarget;
    }

    /// For unreplicated nodes over TCP, which share the cores that one Redis has.
    public double clusterTarget() {
        return clusterTarget;
    }

    /// Whether it is a fixed amount of work that runs once, instead of in timed turns.
    public boolean runsOnce() {
        return this == FIRST_PUTS || this == LOAD;
    }
}
