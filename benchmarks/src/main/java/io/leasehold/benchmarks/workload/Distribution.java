package io.leasehold.benchmarks.workload;

/// Which keys are used how often.
public enum Distribution {
    /// Each as often as any other.
    UNIFORM,
    /// A few very often; see [Zipfian].
    ZIPFIAN,
    /// Those that were inserted last very often, by the same law.
    LATEST;

    /// The skew of YCSB.
    public static final double THETA = 0.99;
}
