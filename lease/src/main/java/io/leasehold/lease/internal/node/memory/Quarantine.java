package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.internal.protocol.ControlMessage.Range;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The retired ranges of one chunk that leases granted before may still see.
///
/// A range waits for the leases on parts of the chunk that can see it, one after the other from the youngest on, and then for those on
/// all of it. Lease ids grow with time, so for these it is enough to remember the youngest that lived: the range is free when the oldest
/// that lives is younger. Ranges that share this limit form one batch, and only the first batch is ever looked at, however much is in
/// quarantine. A range that very many can see waits so for all leases on the chunk, lest a client keep the node busy. For one thread.
final class Quarantine {
    private static final int SEEING_MAX = 16;

    /// Ranges that are released together, neighbours as one: what is retired in any order mostly lies side by side.
    static final class Batch {
        /// So many ranges are kept one by one, and sorted in the end; more as bits of the chunk's granules, if those take no more.
        private static final int SPANS_MIN = 1024;

        private final long base;
        private final int spansMax;
        private final long youngest;
        /// Each the first granule and, in the lower half, their number.
        private long[] spans = new long[4];
        private int size;
        private @Nullable BitSet granules;
        private int cursor;
        private boolean isSorted;
        private long bytes;

        private Batch(long base, int spansMax, long youngest) {
            this.base = base;
            this.spansMax = spansMax;
            this.youngest = youngest;
        }

        private void add(long offset, long lengthBytes) {
            bytes += lengthBytes;
            addGranules((int) ((offset - base) / NodeMemory.GRANULE_BYTES), (int) (lengthBytes / NodeMemory.GRANULE_BYTES));
        }

        private void addGranules(int first, int count) {
            if (granules != null) {
                granules.set(first, first + count);
                return;
            }
            if (size == spansMax) {
                granules = bits();
                granules.set(first, first + count);
                return;
            }
            if (size == spans.length) {
                spans = Arrays.copyOf(spans, 2 * size);
            }
            spans[size++] = (long) first << Integer.SIZE | count;
        }

        private BitSet bits() {
            BitSet bits = new BitSet();
            for (int i = 0; i < size; i++) {
                bits.set(first(spans[i]), first(spans[i]) + (int) spans[i]);
            }
            spans = new long[0];
            size = 0;
            return bits;
        }

        /// Takes the ranges of a later batch in: what was retired before a lease was granted, and after, lies mixed.
        private void join(Batch later) {
            bytes += later.bytes;
            for (int i = 0; i < later.size; i++) {
                addGranules(first(later.spans[i]), (int) later.spans[i]);
            }
            if (later.granules != null) {
                granules = granules == null ? bits() : granules;
                granules.or(later.granules);
            }
        }

        private static int first(long span) {
            return (int) (span >>> Integer.SIZE);
        }

        boolean isEmpty() {
            return granules == null ? cursor == size : granules.nextSetBit(cursor) < 0;
        }

        /// Takes the next ranges that lie side by side out into `free`; nothing is added any more.
        ///
        /// @return their length
        long moveNext(FreeRanges free) {
            int first;
            int end;
            if (granules != null) {
                first = granules.nextSetBit(cursor);
                end = granules.nextClearBit(first);
                cursor = end;
            } else {
                if (!isSorted) {
                    Arrays.sort(spans, 0, size);
                    isSorted = true;
                }
                first = first(spans[cursor]);
                end = first;
                while (cursor < size && first(spans[cursor]) == end) {
                    end += (int) spans[cursor++];
                }
            }
            long lengthBytes = (long) (end - first) * NodeMemory.GRANULE_BYTES;
            free.add(base + (long) first * NodeMemory.GRANULE_BYTES, lengthBytes);
            return lengthBytes;
        }
    }

    /// Ranges that wait for leases of a set that were there when they came, in the order of their coming.
    private final class Line {
        private final SequencedSet<Long> leases;
        private final ArrayDeque<Batch> batches = new ArrayDeque<>();

        private Line(SequencedSet<Long> leases) {
            this.leases = leases;
        }

        private void add(Range range) {
            long last = leases.getLast();
            if (batches.isEmpty() || batches.getLast().youngest != last) {
                batches.add(batch(last));
            }
            batches.getLast().add(range.offset(), range.lengthBytes());
        }

        /// Takes the next that waits for no lease any more, or `null`.
        private @Nullable Batch next() {
            Batch first = batches.peekFirst();
            return first != null && (leases.isEmpty() || leases.getFirst() > first.youngest) ? batches.removeFirst() : null;
        }
    }

    private final int spansMax;
    private final long base;
    private final Allocation space;
    /// Behind the leases on all of the chunk.
    private final Line behindWhole;
    /// Behind all leases on the chunk: what more can see than are looked at one by one.
    private final Line behindAll;
    /// What leases on parts can see, by the lease that it waits for.
    private final Map<Long, List<Range>> seen = new HashMap<>();
    /// All leases on parts that can see some of that.
    private final Set<Long> seeing = new HashSet<>();
    private long bytes;

    Quarantine(Allocation space) {
        this.space = space;
        base = space.offset();
        spansMax = (int) Math.max(Batch.SPANS_MIN, space.reservedBytes() / NodeMemory.GRANULE_BYTES / Long.SIZE);
        behindWhole = new Line(space.leasesOnAll());
        behindAll = new Line(space.leases());
    }

    private Batch batch(long youngest) {
        return new Batch(base, spansMax, youngest);
    }

    /// How much is in it.
    long bytes() {
        return bytes;
    }

    /// Puts a range in, if a lease can see it.
    ///
    /// @return whether one can
    boolean add(Range range) {
        if (!mustWait(range, Long.MAX_VALUE)) {
            return false;
        }
        bytes += range.lengthBytes();
        return true;
    }

    /// @param than leases on parts that are not older are of no concern
    private boolean mustWait(Range range, long than) {
        List<Long> older = new ArrayList<>(1);
        boolean areAll = space.forSomeOnPart(range.offset(), range.offset() + range.lengthBytes(), SEEING_MAX, id -> {
            if (id < than) {
                older.add(id);
            }
        });
        if (!areAll) {
            behindAll.add(range);
        } else if (!older.isEmpty()) {
            seeing.addAll(older);
            seen.computeIfAbsent(Collections.max(older), _ -> new ArrayList<>()).add(range);
        } else if (!space.leasesOnAll().isEmpty()) {
            behindWhole.add(range);
        } else {
            return false;
        }
        return true;
    }

    /// The leases that it waits for, and perhaps others on the chunk.
    Set<Long> leases() {
        Set<Long> leases = new HashSet<>(seeing);
        if (!behindWhole.batches.isEmpty()) {
            leases.addAll(space.leasesOnAll());
        }
        if (!behindAll.batches.isEmpty()) {
            leases.addAll(space.leases());
        }
        return leases;
    }

    /// Takes out all that waited for a lease that has ended, and for no other; as one batch, or `null` if there is nothing.
    @Nullable Batch leaseEnded(long lease) {
        if (bytes == 0) {
            return null;
        }
        Batch free = batch(0);
        seeing.remove(lease);
        for (Range range : Objects.requireNonNullElse(seen.remove(lease), List.<Range>of())) {
            if (!mustWait(range, lease)) {
                free.add(range.offset(), range.lengthBytes());
            }
        }
        for (Line line : List.of(behindWhole, behindAll)) {
            for (Batch next = line.next(); next != null; next = line.next()) {
                if (free.isEmpty()) {
                    free = next;
                } else {
                    free.join(next);
                }
            }
        }
        bytes -= free.bytes;
        return free.isEmpty() ? null : free;
    }
}
