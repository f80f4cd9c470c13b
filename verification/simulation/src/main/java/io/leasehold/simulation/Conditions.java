package io.leasehold.simulation;

import io.leasehold.rdma.Hostility;
import java.util.SplittableRandom;

/// How much a node has, and how badly its device behaves at worst.
///
/// @param leasesMax leases, windows and lease words
/// @param breakChance the greatest chance that a request breaks its connection, before its effect or after it
record Conditions(long memoryBytes, int leasesMax, double breakChance) {
    private static final double TEAR_CHANCE = 0.3;
    private static final int DELAY_MICROS_MAX = 300;

    static final Conditions USUAL = new Conditions(4 << 20, 512, 0.01);

    /// How badly it behaves in this play: in one of four not at all.
    Hostility hostility(SplittableRandom chance) {
        long seed = chance.nextLong();
        return switch (chance.nextInt(4)) {
            case 0 -> Hostility.NONE;
            case 1 -> new Hostility(seed, TEAR_CHANCE, chance.nextDouble(), 1 + chance.nextInt(DELAY_MICROS_MAX), 0, 0);
            case 2 -> new Hostility(seed, TEAR_CHANCE, 0, 0, 0.1, breakChance);
            default -> new Hostility(seed, TEAR_CHANCE, chance.nextDouble(), 1 + chance.nextInt(DELAY_MICROS_MAX), 0.1,
                    breakChance * chance.nextDouble());
        };
    }
}
