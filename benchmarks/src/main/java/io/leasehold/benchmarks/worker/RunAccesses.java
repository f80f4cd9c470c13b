package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.workload.Records;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.SplittableRandom;

/// Has memory come into the caches as so many gets at once do, and does nothing else, for some time: what a get takes at least because of
/// the size of a map.
///
/// Only what certainly misses the caches counts where a map is large: what lies in as much memory as there are entries. Of each piece the
/// first and the last word are loaded. What a get needs first of all decides where the next one looks, so that they do not overlap.
///
/// @param part which of its accesses
/// @param entries of the map
/// @param valueBytes length of each value
/// @param depth gets at once
public record RunAccesses(Part part, long entries, int valueBytes, int depth, long nanos) implements Task<Measured> {
    private static final int LINE_BYTES = 64;
    /// Of the places that a client remembers.
    private static final int SET_BYTES = 128;
    private static final int SET_PLACES = 4;
    private static final int BUCKET_SLOTS = 7;
    /// Of a block, before its key.
    private static final int HEADER_BYTES = 40;

    /// What one process does of it.
    public enum Part {
        /// The client looks where it last saw the entry.
        PLACE(32),
        /// The node reads the slot and the block there.
        ENTRY(8),
        /// The node reads the buckets of a key, and then the block to which a slot leads.
        BUCKETS(8);

        /// For so many gets they are on the way together.
        private final int together;

        Part(int together) {
            this.together = together;
        }
    }

    /// Pieces of memory, any of which may be needed next.
    private static final class Pieces {
        private static final int PAGE_BYTES = 4096;
        private final MemorySegment memory;
        private final long count;
        private final int bytes;

        Pieces(long count, int bytes) {
            this.count = count;
            this.bytes = bytes;
            memory = Arena.ofAuto().allocate(count * bytes, PAGE_BYTES);
            // Pages that were never written would all be the same one.
            memory.fill((byte) 1);
        }

        long load(long random) {
            long at = Math.unsignedMultiplyHigh(random, count) * bytes;
            return memory.get(ValueLayout.JAVA_LONG, at) ^ memory.get(ValueLayout.JAVA_LONG, at + bytes - Long.BYTES);
        }
    }

    /// What gets need, step by step: what is in one step is needed at the same time.
    private static final class Accesses {
        private final SplittableRandom random = new SplittableRandom(1);
        private final Pieces[][] steps;
        private final int together;
        private long last;

        Accesses(int together, Pieces[]... steps) {
            this.together = together;
            this.steps = steps;
        }

        void run(int gets) {
            for (int left = gets; left > 0; left -= together) {
                for (Pieces[] step : steps) {
                    long sum = 0;
                    for (int i = 0; i < Math.min(left, together); i++) {
                        for (Pieces pieces : step) {
                            sum += pieces.load(random.nextLong() ^ last);
                        }
                    }
                    last = sum;
                }
            }
        }
    }

    /// How much memory either process needs, for maps of so many entries together.
    public static long megabytes(long entries, int valueBytes) {
        return (entries * (blockBytes(valueBytes) + LINE_BYTES) >> 20) + 1;
    }

    private static int blockBytes(int valueBytes) {
        return Math.ceilDiv(HEADER_BYTES + Records.KEY_BYTES + valueBytes, LINE_BYTES) * LINE_BYTES;
    }

    @Override
    public Measured perform(Workbench workbench) throws Exception {
        Accesses accesses = accesses(workbench);
        return Measured.repeat(() -> accesses.run(depth), depth, nanos);
    }

    private Accesses accesses(Workbench workbench) throws Exception {
        if (part == Part.PLACE) {
            // At most two thirds full, and a power of two.
            long sets = Long.highestOneBit(Math.ceilDiv(entries * 3, 2 * SET_PLACES) * 2 - 1);
            return new Accesses(part.together, new Pieces[] {pieces(workbench, sets, SET_BYTES)});
        }
        Pieces blocks = pieces(workbench, entries, blockBytes(valueBytes));
        if (part == Part.ENTRY) {
            return new Accesses(part.together, new Pieces[] {blocks, pieces(workbench, Math.ceilDiv(entries, BUCKET_SLOTS), LINE_BYTES)});
        }
        Pieces buckets = pieces(workbench, Math.ceilDiv(entries, 2 * BUCKET_SLOTS), 2 * LINE_BYTES);
        return new Accesses(part.together, new Pieces[] {buckets, buckets}, new Pieces[] {blocks});
    }

    private static Pieces pieces(Workbench workbench, long count, int bytes) throws Exception {
        return workbench.keep(count + " pieces of " + bytes, () -> new Pieces(count, bytes));
    }
}
