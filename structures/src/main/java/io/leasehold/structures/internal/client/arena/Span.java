package io.leasehold.structures.internal.client.arena;

import java.util.BitSet;

/// Describes a run of pages that holds one large block, or that is a *slab* of equal slots for small blocks. Not thread-safe.
final class Span {
    static final int SLAB_PAGES = 8;
    static final int SLAB_BYTES = SLAB_PAGES * Pages.BYTES;

    final int firstPage;
    /// 0 for a large block.
    final int slotBytes;
    int pages;
    private final BitSet used;
    private final int slots;
    private int usedCount;
    /// No slot before this one is free.
    private int firstFree;

    Span(int firstPage, int pages, int slotBytes, BitSet used) {
        this.firstPage = firstPage;
        this.pages = pages;
        this.slotBytes = slotBytes;
        this.used = used;
        slots = slotBytes == 0 ? 0 : SLAB_BYTES / slotBytes;
        usedCount = used.cardinality();
    }

    long address() {
        return Pages.bytes(firstPage);
    }

    boolean isSlab() {
        return slotBytes != 0;
    }

    long blockBytes() {
        return isSlab() ? slotBytes : Pages.bytes(pages);
    }

    boolean isFull() {
        return usedCount == slots;
    }

    boolean isEmpty() {
        return usedCount == 0;
    }

    /// Returns the start of the allocated block around an address of this span, or 0.
    long blockAround(long address) {
        if (!isSlab()) {
            return address();
        }
        int slot = slot(address);
        return used.get(slot) ? address() + (long) slot * slotBytes : 0;
    }

    /// Allocates the lowest free slot, so that blocks allocated together share pages.
    long takeSlot() {
        int slot = used.nextClearBit(firstFree);
        used.set(slot);
        usedCount++;
        firstFree = slot + 1;
        return address() + (long) slot * slotBytes;
    }

    void freeSlot(long address) {
        int slot = slot(address);
        used.clear(slot);
        usedCount--;
        firstFree = Math.min(firstFree, slot);
    }

    private int slot(long address) {
        return (int) (address - address()) / slotBytes;
    }

    Checkpoint.Blocks snapshot() {
        return new Checkpoint.Blocks(firstPage, pages, slotBytes, (BitSet) used.clone());
    }
}
