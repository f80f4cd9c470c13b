package io.leasehold.structures.internal.map.state;

/// How often cached locations have turned out stale lately, as a moving average. The writes of other clients make them stale.
///
/// Threads may overwrite each other's updates, which only delays the estimate.
public final class MissRate {
    private static final int ONE = 1 << 12;
    private static final int WINDOW = 32;
    /// A miss takes two more round trips, so below this rate an operation takes at most 1.125 on average.
    private static final int HIGH = ONE / 16;

    private int rate;

    public void note(boolean isHit) {
        int before = rate;
        if (!isHit) {
            rate = before + (ONE - before) / WINDOW;
        } else if (before > 0) {
            // Once the rate is zero, hits write nothing that other cores would have to fetch.
            rate = before - Math.ceilDiv(before, WINDOW);
        }
    }

    public boolean isHigh() {
        return rate > HIGH;
    }
}
