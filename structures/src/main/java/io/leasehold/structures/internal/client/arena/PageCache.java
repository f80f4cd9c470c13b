package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.LeaseException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/// Caches a bounded number of an arena's pages, with write-back and CLOCK replacement. Not thread-safe.
///
/// A page is resident, or *stored* at its node, or else zero. A dirty page stays resident until its node has acknowledged the WRITE,
/// so a failure loses nothing.
final class PageCache {
    /// One miss installs or evicts at most this share of the cache, which leaves the other pages that an instruction needs.
    private static final int BATCH_PARTS = 8;
    /// A write fault beside a dirty page makes up to this many pages dirty, since a fault costs more than their write-back.
    private static final int DIRTY_AHEAD = 8;
    /// A smaller cache cannot hold a slab of each size class beside the rest of a working set.
    private static final int WHOLE_SLABS_FROM_PAGES = 1024;
    private static final MemorySegment ZEROS = Arena.ofAuto().allocate(Pages.bytes(Pages.PER_TRANSFER), Pages.BYTES).asReadOnly();

    private static final class Frame {
        final int number;
        /// 0 while the frame is free.
        int page;
        boolean isDirty;
        /// A page whose write-back failed is dirty and not writable.
        boolean isWritable;
        boolean isReferenced;

        Frame(int number) {
            this.number = number;
        }
    }

    private final Frames frames;
    private final Regions<?> regions;
    private final BitSet stored;
    private final IntPredicate isAllocated;
    private final ReadAhead readAhead;
    private final PageTable<Frame> resident = new PageTable<>();
    private final Frame[] clock;
    private final ArrayDeque<Frame> free;
    private final int batchPages;
    private final MemorySegment staging = Arena.ofAuto().allocate(Pages.bytes(Pages.PER_TRANSFER), Pages.BYTES);
    private int hand;
    private long pagesWritten;

    PageCache(Frames frames, int capacity, Regions<?> regions, BitSet stored, IntPredicate isAllocated) {
        this.frames = frames;
        this.regions = regions;
        this.stored = stored;
        this.isAllocated = isAllocated;
        readAhead = new ReadAhead(regions, stored);
        clock = IntStream.range(0, capacity).mapToObj(Frame::new).toArray(Frame[]::new);
        free = new ArrayDeque<>(Arrays.asList(clock));
        batchPages = Math.clamp(capacity / BATCH_PARTS, 1, Pages.PER_TRANSFER);
    }

    long residentBytes() {
        return Pages.bytes(clock.length - free.size());
    }

    long pagesRead() {
        return readAhead.pagesRead();
    }

    long pagesWritten() {
        return pagesWritten;
    }

    void read(long address, MemorySegment into, long lengthBytes) {
        long done = 0;
        while (done < lengthBytes) {
            long at = address + done;
            int page = Pages.of(at);
            int step = (int) Math.min(lengthBytes - done, Pages.BYTES - Pages.offset(at));
            Frame frame = resident.get(page);
            if (frame != null) {
                frame.isReferenced = true;
                frames.read(frame.number, at, into, done, step);
                done += step;
            } else if (stored.get(page)) {
                done += readStored(at, into.asSlice(done, lengthBytes - done), lengthBytes > Long.BYTES);
            } else {
                MemorySegment.copy(ZEROS, 0, into, done, step);
                done += step;
            }
        }
    }

    /// Makes the first page resident and returns 0. For a bulk scan it instead copies straight into `into`, and returns how many bytes.
    /// Bypassing the cache saves a copy, and keeps the scan from evicting the resident pages.
    private long readStored(long address, MemorySegment into, boolean isBulk) {
        int page = Pages.of(address);
        int wanted = Pages.covering(Pages.offset(address) + into.byteSize());
        Window window = readAhead.fetch(page, wanted);
        if (!isBulk || !window.isScan) {
            install(window, page, wanted, false);
            return 0;
        }
        long length = Math.min(into.byteSize(), Pages.bytes(run(page, 1, wanted, next -> isMissing(window, next))) - Pages.offset(address));
        into.copyFrom(window.data(address, length));
        return length;
    }

    void write(long address, MemorySegment from, long lengthBytes) {
        long done = 0;
        try {
            while (done < lengthBytes) {
                long at = address + done;
                int page = Pages.of(at);
                int step = (int) Math.min(lengthBytes - done, Pages.BYTES - Pages.offset(at));
                if (step == Pages.BYTES && resident.get(page) == null) {
                    done += overwrite(page, from.asSlice(done, lengthBytes - done));
                } else {
                    frames.write(writable(page).number, at, from, done, step);
                    done += step;
                }
            }
        } catch (LeaseException e) {
            throw done == 0 ? e : e.afterPartialEffect();
        }
    }

    /// Installs whole absent pages without fetching them, and returns how many bytes of `from` that took.
    private long overwrite(int page, MemorySegment from) {
        int count = run(page, 1, Math.min(batchPages, Pages.of(from.byteSize())), next -> resident.get(next) == null);
        makeRoom(count);
        install(page, staging.asSlice(0, Pages.bytes(count)).copyFrom(from.asSlice(0, Pages.bytes(count))), true);
        return Pages.bytes(count);
    }

    void zero(long address, long lengthBytes) {
        long at = address;
        while (at < address + lengthBytes) {
            long step = Math.min(address + lengthBytes - at, Pages.BYTES - Pages.offset(at));
            if (resident.get(Pages.of(at)) != null || stored.get(Pages.of(at))) {
                write(at, ZEROS, step);
            }
            at += step;
        }
    }

    private Frame writable(int page) {
        Frame frame = resident.get(page);
        if (frame == null) {
            load(page, 1, false);
            frame = frame(page);
        }
        if (!frame.isWritable) {
            markDirty(page, 1);
        }
        frame.isReferenced = true;
        return frame;
    }

    /// Serves a fault of native code on a page of `span`. Returns whether that has woken the thread.
    ///
    /// A fault costs as much as moving several pages, and a program walks through too many slabs at once for read-ahead to follow. So a
    /// fault beside a resident page fetches the rest of its slab.
    boolean fault(int page, Span span, boolean isWrite) {
        IntPredicate isResident = next -> resident.get(next) != null;
        boolean wasResident = isResident.test(page);
        if (wasResident) {
            if (isWrite) {
                int first = page + 1 - run(page, -1, isDirty(page + 1) ? DIRTY_AHEAD : 1, isResident);
                markDirty(first, page - first + run(page, 1, isDirty(page - 1) ? DIRTY_AHEAD : 1, isResident));
            }
        } else if (span.isSlab() && clock.length >= WHOLE_SLABS_FROM_PAGES && stored.get(page)
                && (isResident.test(page - 1) || isResident.test(page + 1))) {
            IntPredicate isWanted = next -> stored.get(next) && !isResident.test(next) && Pages.region(next) == Pages.region(page);
            int first = page + 1 - run(page, -1, page - span.firstPage + 1, isWanted);
            int count = page - first + run(page, 1, span.firstPage + span.pages - page, isWanted);
            try (Window window = readAhead.fetchOnly(first, count)) {
                install(window, first, count, isWrite);
            }
        } else {
            load(page, batchPages, isWrite);
        }
        frame(page).isReferenced = true;
        return isWrite || !wasResident;
    }

    private boolean isDirty(int page) {
        Frame frame = resident.get(page);
        return frame != null && frame.isDirty;
    }

    private void markDirty(int firstPage, int count) {
        frames.setWritable(firstPage, count, true);
        for (int page = firstPage; page < firstPage + count; page++) {
            frame(page).isDirty = true;
            frame(page).isWritable = true;
        }
    }

    private void load(int page, int zeroPagesMax, boolean isDirty) {
        if (stored.get(page)) {
            install(readAhead.fetch(page, 1), page, 1, isDirty);
        } else {
            int count = run(page, 1, zeroPagesMax, next -> isAllocated.test(next) && !stored.get(next) && resident.get(next) == null);
            makeRoom(count);
            install(page, ZEROS.asSlice(0, Pages.bytes(count)), isDirty);
        }
        frame(page).isReferenced = true;
    }

    /// Installs the wanted pages from `page` on, and those that were read ahead, as far as one batch goes.
    private void install(Window window, int page, int wanted, boolean isDirty) {
        IntPredicate isMissing = next -> isMissing(window, next);
        int upwards = run(page, 1, window.direction > 0 ? batchPages : Math.min(wanted, batchPages), isMissing);
        int first = window.direction > 0 ? page : page + 1 - run(page, -1, batchPages - upwards + 1, isMissing);
        int count = page - first + upwards;
        makeRoom(count);
        MemorySegment data = window.data(Pages.bytes(first), Pages.bytes(count));
        // The kernel cannot copy from the Java heap.
        install(first, data.isNative() ? data : staging.asSlice(0, data.byteSize()).copyFrom(data), isDirty);
    }

    private boolean isMissing(Window window, int page) {
        return window.has(page) && stored.get(page) && resident.get(page) == null;
    }

    /// Counts `page` and the pages that follow it in a direction as long as they match, up to `max`.
    private static int run(int page, int direction, int max, IntPredicate matches) {
        int count = 1;
        while (count < max && matches.test(page + count * direction)) {
            count++;
        }
        return count;
    }

    private void install(int firstPage, MemorySegment data, boolean isDirty) {
        int[] numbers = new int[Pages.of(data.byteSize())];
        for (int i = 0; i < numbers.length; i++) {
            Frame frame = free.removeFirst();
            frame.page = firstPage + i;
            frame.isDirty = isDirty;
            frame.isWritable = isDirty;
            frame.isReferenced = false;
            resident.put(frame.page, frame);
            numbers[i] = frame.number;
        }
        frames.install(firstPage, numbers, data, isDirty);
    }

    private Frame frame(int page) {
        return Objects.requireNonNull(resident.get(page), "a resident page");
    }

    private void makeRoom(int count) {
        if (free.size() >= count) {
            return;
        }
        TreeSet<Frame> chosen = new TreeSet<>(Comparator.comparingInt(frame -> frame.page));
        List<Frame> inClockOrder = new ArrayList<>();
        while (chosen.size() < batchPages) {
            Frame frame = clock[hand];
            hand = (hand + 1) % clock.length;
            if (frame.page != 0 && !frame.isReferenced && chosen.add(frame)) {
                inClockOrder.add(frame);
            }
            frame.isReferenced = false;
        }
        List<Frame> victims = List.copyOf(chosen);
        writeBack(victims.stream().filter(this::needsWriteBack).toList());
        forEachRun(victims, run -> frames.evict(run.getFirst().page, run.size()));
        for (Frame frame : inClockOrder) {
            resident.remove(frame.page);
            frame.page = 0;
            frame.isDirty = false;
            free.addLast(frame);
        }
    }

    private boolean needsWriteBack(Frame frame) {
        return frame.isDirty && isAllocated.test(frame.page);
    }

    void flush() {
        List<Frame> dirty = Arrays.stream(clock).filter(this::needsWriteBack).sorted(Comparator.comparingInt(frame -> frame.page)).toList();
        for (int from = 0; from < dirty.size(); from += Pages.PER_TRANSFER) {
            writeBack(dirty.subList(from, Math.min(dirty.size(), from + Pages.PER_TRANSFER)));
        }
    }

    private void writeBack(List<Frame> dirty) {
        if (dirty.isEmpty()) {
            return;
        }
        List<Regions.Extent> extents = new ArrayList<>();
        forEachRun(dirty, run -> {
            // The protection comes before the copy, or a native thread's write in between would be lost.
            frames.setWritable(run.getFirst().page, run.size(), false);
            MemorySegment data = staging.asSlice(Pages.bytes(dirty.indexOf(run.getFirst())), Pages.bytes(run.size()));
            for (int i = 0; i < run.size(); i++) {
                Frame frame = run.get(i);
                frame.isWritable = false;
                frames.read(frame.number, Pages.bytes(frame.page), data, Pages.bytes(i), Pages.BYTES);
            }
            extents.add(new Regions.Extent(run.getFirst().page, data));
        });
        regions.write(extents);
        for (Frame frame : dirty) {
            frame.isDirty = false;
            stored.set(frame.page);
            // A READ that was posted before this WRITE has the old contents.
            readAhead.invalidate(frame.page);
        }
        pagesWritten += dirty.size();
    }

    /// Splits frames that are sorted by page into runs of adjacent pages within a region.
    private static void forEachRun(List<Frame> sorted, Consumer<List<Frame>> action) {
        int start = 0;
        for (int i = 1; i <= sorted.size(); i++) {
            if (i == sorted.size() || sorted.get(i).page != sorted.get(i - 1).page + 1 || sorted.get(i).page % Pages.PER_REGION == 0) {
                action.accept(sorted.subList(start, i));
                start = i;
            }
        }
    }

    /// Ends the READs in flight, before their regions or leases go.
    void stopReadingAhead() {
        readAhead.clear();
    }
}
