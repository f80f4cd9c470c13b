package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.OutOfBoundsException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Cuts an address space into blocks: small ones from slabs by size class, and large ones as runs of pages. Not thread-safe.
///
/// All its state is on the Java heap. It therefore fetches no page, and a stray write of the program cannot damage it.
final class Allocator {
    private static final int ALIGNMENT = 16;
    private static final int SMALL_MAX = 3584;
    /// The slot size for each multiple of the alignment: exact up to 256 bytes, and then four sizes per doubling.
    private static final int[] SLOT_BYTES = IntStream.rangeClosed(0, SMALL_MAX / ALIGNMENT).map(units -> {
        int bytes = Math.max(1, units) * ALIGNMENT;
        int step = bytes <= 256 ? ALIGNMENT : Integer.highestOneBit(bytes) / 4;
        return Math.ceilDiv(bytes, step) * step;
    }).toArray();

    /// Learns which pages are in use.
    interface Backing {
        /// Called before the pages are used. If it throws, the allocator stays unchanged.
        void claim(int firstPage, int count);

        void release(int firstPage, int count);
    }

    private static final class SizeClass {
        /// The slab that serves requests. It stays while it is empty, so that one block cannot make a slab come and go.
        @Nullable Span current;
        /// The other slabs that have free slots.
        final TreeSet<Span> partial = new TreeSet<>(Comparator.comparingInt(span -> span.firstPage));
    }

    private final SizeClass[] classes = IntStream.range(0, SLOT_BYTES.length).mapToObj(_ -> new SizeClass()).toArray(SizeClass[]::new);
    private final PageTable<Span> spans = new PageTable<>();
    private final FreePages free = new FreePages();
    private final Backing backing;
    private long allocatedBytes;

    Allocator(Backing backing, List<Checkpoint.Blocks> existing) {
        this.backing = backing;
        // Page 0 stays unused, so that 0 is no address.
        free.give(1, Pages.MAX - 1);
        for (Checkpoint.Blocks blocks : existing) {
            Span span = new Span(blocks.firstPage(), blocks.pages(), blocks.slotBytes(), (BitSet) blocks.used().clone());
            occupy(span, span.firstPage, span.pages);
            allocatedBytes += span.blockBytes() * (span.isSlab() ? blocks.used().cardinality() : 1);
            if (span.isSlab() && !span.isFull()) {
                classes[span.slotBytes / ALIGNMENT].partial.add(span);
            }
        }
    }

    static boolean isSlotSize(int bytes) {
        return bytes > 0 && bytes <= SMALL_MAX && slotBytes(bytes) == bytes;
    }

    private static int slotBytes(long bytes) {
        return SLOT_BYTES[((int) bytes + ALIGNMENT - 1) / ALIGNMENT];
    }

    long allocatedBytes() {
        return allocatedBytes;
    }

    long allocate(long bytes) {
        requireSize(bytes);
        if (bytes > SMALL_MAX) {
            Span span = newSpan(Pages.covering(bytes), 0);
            allocatedBytes += span.blockBytes();
            return span.address();
        }
        int slotBytes = slotBytes(bytes);
        SizeClass sizeClass = classes[slotBytes / ALIGNMENT];
        Span slab = sizeClass.current;
        if (slab == null || slab.isFull()) {
            slab = sizeClass.partial.isEmpty() ? newSpan(Span.SLAB_PAGES, slotBytes) : sizeClass.partial.removeFirst();
            sizeClass.current = slab;
        }
        allocatedBytes += slotBytes;
        return slab.takeSlot();
    }

    private static void requireSize(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("the size " + bytes + " is negative");
        }
        if (bytes >= Pages.SPACE_BYTES) {
            throw noRoom(bytes);
        }
    }

    private static CapacityException noRoom(long bytes) {
        return CapacityException.of("the arena's " + (Pages.SPACE_BYTES >> 30) + " GiB of addresses have no room for " + bytes + " bytes");
    }

    private Span newSpan(int pages, int slotBytes) {
        int first = free.bestFit(pages);
        if (first < 0) {
            throw noRoom(Pages.bytes(pages));
        }
        backing.claim(first, pages);
        Span span = new Span(first, pages, slotBytes, new BitSet(slotBytes == 0 ? 0 : Span.SLAB_BYTES / slotBytes));
        occupy(span, first, pages);
        return span;
    }

    private void occupy(Span span, int first, int count) {
        free.take(first, count);
        for (int page = first; page < first + count; page++) {
            spans.put(page, span);
        }
    }

    private void vacate(int first, int count) {
        for (int page = first; page < first + count; page++) {
            spans.remove(page);
        }
        free.give(first, count);
        backing.release(first, count);
    }

    @SuppressWarnings("ReferenceEquality") // A span is an entity.
    void free(long address) {
        Span span = spanOfBlock(address);
        allocatedBytes -= span.blockBytes();
        if (!span.isSlab()) {
            vacate(span.firstPage, span.pages);
            return;
        }
        SizeClass sizeClass = classes[span.slotBytes / ALIGNMENT];
        if (span.isFull() && span != sizeClass.current) {
            sizeClass.partial.add(span);
        }
        span.freeSlot(address);
        if (span.isEmpty() && span != sizeClass.current) {
            sizeClass.partial.remove(span);
            vacate(span.firstPage, span.pages);
        }
    }

    /// Changes the size of a block without moving it, and returns whether that was possible.
    boolean resize(long address, long bytes) {
        Span span = spanOfBlock(address);
        requireSize(bytes);
        if (span.isSlab() || bytes <= SMALL_MAX) {
            return bytes <= SMALL_MAX && slotBytes(bytes) == span.slotBytes;
        }
        int growth = Pages.covering(bytes) - span.pages;
        int end = span.firstPage + span.pages;
        if (growth > 0) {
            if (!free.contains(end, growth)) {
                return false;
            }
            backing.claim(end, growth);
            occupy(span, end, growth);
        } else if (growth < 0) {
            vacate(end + growth, -growth);
        }
        span.pages += growth;
        allocatedBytes += Pages.bytes(growth);
        return true;
    }

    long sizeOf(long address) {
        return spanOfBlock(address).blockBytes();
    }

    private @Nullable Span spanAround(long address) {
        return address < 0 || address >= Pages.SPACE_BYTES ? null : spans.get(Pages.of(address));
    }

    private Span spanOfBlock(long address) {
        Span span = spanAround(address);
        long start = span == null ? 0 : span.blockAround(address);
        if (span == null || start == 0) {
            throw new IllegalArgumentException("address " + address + " is not allocated: it was freed already, or is not of this arena");
        }
        if (start != address) {
            throw new IllegalArgumentException("address " + address + " lies inside the block at " + start + ", and is not its start");
        }
        return span;
    }

    /// Throws unless the range lies in one allocated block.
    void requireAllocated(long address, long lengthBytes) {
        Span span = spanAround(address);
        long start = span == null ? 0 : span.blockAround(address);
        if (span == null || start == 0) {
            throw OutOfBoundsException.of("address " + address + " lies in no allocated block of the arena", null);
        }
        if (lengthBytes > start + span.blockBytes() - address) {
            throw OutOfBoundsException.of(lengthBytes + " bytes at address " + address + " leave the block of " + span.blockBytes()
                    + " bytes at " + start, null);
        }
    }

    boolean usesPage(int page) {
        return spans.get(page) != null;
    }

    @Nullable Span spanAt(int page) {
        return spans.get(page);
    }

    boolean usesRegion(int region) {
        return spans.hasPagesIn(region);
    }

    void releaseEmptySlabs() {
        for (SizeClass sizeClass : classes) {
            Span slab = sizeClass.current;
            if (slab != null && slab.isEmpty()) {
                sizeClass.current = null;
                vacate(slab.firstPage, slab.pages);
            }
        }
    }

    /// The spans in the order of their addresses.
    List<Checkpoint.Blocks> snapshot() {
        List<Checkpoint.Blocks> all = new ArrayList<>();
        int page = 0;
        while (page < Pages.MAX) {
            Span span = spans.get(page);
            if (span != null) {
                all.add(span.snapshot());
                page += span.pages;
            } else {
                page += usesRegion(Pages.region(page)) ? 1 : Pages.PER_REGION - page % Pages.PER_REGION;
            }
        }
        return all;
    }
}
