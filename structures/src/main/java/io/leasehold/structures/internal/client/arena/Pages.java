package io.leasehold.structures.internal.client.arena;

/// Defines the geometry of an arena's address space. A page is the unit of caching, and a region the unit of allocation and leasing at a
/// node.
public final class Pages {
    public static final int BYTES = 4096;
    static final int PER_REGION = 1024;
    static final int REGION_BYTES = PER_REGION * BYTES;
    static final int REGIONS_MAX = 1 << 14;
    static final int MAX = REGIONS_MAX * PER_REGION;
    public static final long SPACE_BYTES = (long) MAX * BYTES;
    /// The most pages that move between the cache and a node at once.
    static final int PER_TRANSFER = Long.SIZE;

    private Pages() {
    }

    static int of(long address) {
        return (int) (address / BYTES);
    }

    static int offset(long address) {
        return (int) address & (BYTES - 1);
    }

    static long bytes(int pages) {
        return (long) pages * BYTES;
    }

    static int covering(long bytes) {
        return (int) Math.ceilDiv(bytes, BYTES);
    }

    static int region(int page) {
        return page / PER_REGION;
    }
}
