package io.leasehold.lease;

/// Packs and unpacks a lease word, which both the holder and the node swap: the era in the high 32 bits, the units in the low 32 bits.
final class WordBits {
    private WordBits() {
    }

    static long word(int era, int units) {
        return (long) era << Integer.SIZE | units & 0xffff_ffffL;
    }

    static int eraOf(long word) {
        return (int) (word >>> Integer.SIZE);
    }

    static int unitsOf(long word) {
        return (int) word;
    }
}
