package io.leasehold.testsupport.rounds;

/// What a figure counts.
public enum Metric {
    RATE("ops/s"),
    P50("p50 µs"),
    P99("p99 µs"),
    P999("p99.9 µs"),
    MICROS("µs"),
    CPU_MICROS("CPU µs/op"),
    ROUND_TRIPS("round trips/op"),
    HIT_RATE("hits/read"),
    EVICTIONS("evictions/write");

    private final String title;

    Metric(String title) {
        this.title = title;
    }

    /// With its unit.
    public String title() {
        return title;
    }

    boolean isHigherBetter() {
        return this == RATE;
    }
}
