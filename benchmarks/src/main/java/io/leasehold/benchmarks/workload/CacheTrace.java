package io.leasehold.benchmarks.workload;

import java.util.SplittableRandom;
import java.util.stream.IntStream;

/// The keys that an application reads through a cache, by their numbers.
public enum CacheTrace {
    ZIPF("Zipf"), SCANS("Zipf with scans"), MOVING("a hot set that moves");

    private static final double THETA = 0.9;
    /// Each phase ends with a scan of new keys, or begins with other hot ones.
    private static final int PHASES = 10;
    private static final int SCANNED_PART = 5;

    private final String label;

    CacheTrace(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }

    /// So many reads, of which the Zipfian ones choose among `keys`.
    public int[] generate(int reads, int keys, long seed) {
        Zipfian ranks = new Zipfian(keys, THETA);
        SplittableRandom random = new SplittableRandom(seed);
        int phase = Math.ceilDiv(reads, PHASES);
        return IntStream.range(0, reads).map(i -> switch (this) {
            case ZIPF -> (int) ranks.draw(random);
            case SCANS -> i % phase >= phase - phase / SCANNED_PART ? keys + i : (int) ranks.draw(random);
            case MOVING -> (int) ((ranks.draw(random) + (long) (i / phase) * (keys / PHASES)) % keys);
        }).toArray();
    }
}
