package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.internal.protocol.ControlMessage.Range;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The retired ranges of one chunk that leases granted before may still see.
///
/// A range waits for the leases on parts of the chunk that can see it, one after the other from the youngest on, and then for those on
/// all of it. Later leases have greater ids, so for these it is enough to count those up to the youngest that lived. Ranges that
/// wait for the same leases form one batch, however many they are. The quarantine must have learnt of every end before it takes another
/// range. A range that very many can see waits so for all leases on the chunk, lest a client keep the node busy. For one thread.
final class Quarantine {
    private static final int SEEING_MAX = 16;

    /// Ranges that are released together, neighbours as one: what is retired in any order mostly lies side by side.
    static final class Batch {
        /// So many ranges are kept one by one, and sorted in the end; more as bits of the chunk's granules, if those take no more.
        private static final int SPANS_MIN = 1024;
        /// From this part of the most that are kept one by one, bits put them in order sooner than sorting does.
        private static final int SORTED_PART = 16;

        private final long base;
        private final int spansMax;
        /// How many leases it waits for that no earlier batch waits for.
        private int leases;
        /// Each the first granule and, in the lower half, their number.
        private long[] spans = new long[4];
        private int size;
        private @Nullable BitSet granules;
        private int cursor;
        private boolean isSorted;
        private long bytes;

        private Batch(long base, int spansMax) {
            this.base = base;
            this.spansMax = spansMax;
        }

        private void add(long offset, long lengthBytes) {
            bytes += lengthBytes;
            addGranules((int) ((offset - base) / NodeMemory.GRANULE_BYTES), (int) (lengthBytes / NodeMemory.GRANULE_BYTES));
        }

        private void addGranules(int first, int count) {
            if (granules == null && size == spansMax) {
                granules = bits();
            }
            if (granules != null) {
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
            if (granules == null && size >= spansMax / SORTED_PART) {
                granules = bits();
            }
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
        /// By the greatest id that their leases can have.
        private final TreeMap<Long, Batch> batches = new TreeMap<>();
        private int counted;

        /// @param live how many leases of the set there are now
        private void add(Range range, int live) {
            if (live > counted) {
                Batch batch = new Batch(base, spansMax);
                batch.leases = live - counted;
                counted = live;
                batches.put(claims.separateIds(), batch);
            }
            batches.lastEntry().getValue().add(range.offset(), range.lengthBytes());
        }

        private void ended(long lease) {
            Map.Entry<Long, Batch> waiting = batches.ceilingEntry(lease);
            if (waiting != null) {
                waiting.getValue().leases--;
                counted--;
            }
        }

        /// Takes the next that waits for no lease any more, or `null`.
        private @Nullable Batch next() {
            return !batches.isEmpty() && batches.firstEntry().getValue().leases == 0 ? batches.pollFirstEntry().getValue() : null;
        }
    }

    private final int spansMax;
    private final long base;
    private final RangeClaims claims;
    /// Behind the leases on all of the chunk.
    private final Line behindWhole = new Line();
    /// Behind all leases on the chunk: what more can see than are looked at one by one.
    private final Line behindAll = new Line();
    /// What leases on parts can see, by the lease that it waits for.
    private final Map<Long, List<Range>> seen = new HashMap<>();
    /// All leases on parts that can see some of that.
    private final Map<Long, Claim> seeing = new HashMap<>();
    private long bytes;

    Quarantine(Allocation space) {
        claims = space.claims();
        base = space.offset();
        spansMax = (int) Math.max(Batch.SPANS_MIN, space.reservedBytes() / NodeMemory.GRANULE_BYTES / Long.SIZE);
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
        int onWhole = claims.sizeOnWhole();
        if (onWhole > 0 && onWhole == claims.size()) {
            // That is usual: the extent's write lease has long ended, and there is no lease on a part to look for.
            behindWhole.add(range, onWhole);
            return true;
        }
        List<Claim> older = new ArrayList<>(1);
        boolean areAll = claims.forSomeOnPart(range.offset(), range.offset() + range.lengthBytes(), SEEING_MAX, claim -> {
            if (claim.id() < than) {
                older.add(claim);
            }
        });
        if (!areAll) {
            behindAll.add(range, claims.size());
        } else if (!older.isEmpty()) {
            long youngest = 0;
            for (Claim claim : older) {
                seeing.put(claim.id(), claim);
                youngest = Math.max(youngest, claim.id());
            }
            seen.computeIfAbsent(youngest, _ -> new ArrayList<>()).add(range);
            claims.separateIds();
        } else if (onWhole > 0) {
            behindWhole.add(range, onWhole);
        } else {
            return false;
        }
        return true;
    }

    /// The leases that it waits for, and perhaps others on the chunk.
    Set<Claim> leases() {
        Set<Claim> leases = new LinkedHashSet<>(seeing.values());
        if (!behindWhole.batches.isEmpty()) {
            leases.addAll(claims.onWhole());
        }
        if (!behindAll.batches.isEmpty()) {
            leases.addAll(claims.all());
        }
        return leases;
    }

    /// Notes that a lease has ended. [#release] must follow for it, once all ends are noted.
    void note(EndedLease lease) {
        seeing.remove(lease.id());
        behindAll.ended(lease.id());
        if (lease.wasOnWhole()) {
            behindWhole.ended(lease.id());
        }
    }

    /// Takes out all that waited for a lease that has ended, and for no other; as one batch, or `null` if there is nothing.
    @Nullable Batch release(long lease) {
        if (bytes == 0) {
            return null;
        }
        Batch free = new Batch(base, spansMax);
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
