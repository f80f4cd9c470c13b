package io.leasehold.lease.internal.protocol;

/// Packs and unpacks a lease word, which both the holder and the node swap: the era in the high 32 bits, the units in the low 32 bits.
public final class WordBits {
    private WordBits() {
    }

    public static long word(int era, int units) {
        return ((long) era << Integer.SIZE) | Integer.toUnsignedLong(units);
    }

    public static int eraOf(long word) {
        return (int) (word >>> Integer.SIZE);
    }

    public static int unitsOf(long word) {
        return (int) word;
    }
}
