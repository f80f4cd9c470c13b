package io.leasehold.structures.internal.node.map;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.map.BucketPair;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.format.map.SubtableShape;
import io.leasehold.structures.internal.memory.Memory;

/// Brings the buckets and then the blocks of several keys into the processor's cache. A lookup alone waits for one miss after the other,
/// which is half of its time in a large map. Not thread-safe.
final class Prefetcher {
    private static final int KEYS_MAX = 256;
    private static final int LINES_PER_KEY = 4;

    private final ResidentMemory memory;
    private final ResidentDirectory directory;
    private final SubtableShape shape;
    private final BucketPair pair;
    private final long[] hashes = new long[KEYS_MAX];
    private final long[] subtables = new long[KEYS_MAX];
    private final long[] lines = new long[LINES_PER_KEY * KEYS_MAX];
    private int keys;
    private int at;
    private int lineCount;

    Prefetcher(ResidentMemory memory, ResidentDirectory directory, SubtableShape shape) {
        this.memory = memory;
        this.directory = directory;
        this.shape = shape;
        pair = new BucketPair(shape);
    }

    void add(long hash) {
        if (keys < KEYS_MAX) {
            hashes[keys++] = hash;
        }
    }

    /// Fetches what the keys need that were added since the last time.
    void fetch() {
        try {
            fetch(Prefetcher::addBuckets);
            fetch(Prefetcher::addBlock);
        } catch (Declined _) {
            // The lookup itself meets the damage.
        } finally {
            keys = 0;
        }
    }

    private void fetch(NoInline.Step<Prefetcher, RuntimeException> adding) {
        at = 0;
        lineCount = 0;
        if (keys > 0) {
            NoInline.repeat(adding, this);
            memory.gather(lines, lineCount);
        }
    }

    private boolean addBuckets() {
        subtables[at] = MapRoot.entrySubtable(directory.entry(hashes[at]));
        addLines(subtables[at] + SubtableShape.offset(shape.first(hashes[at])), 2);
        addLines(subtables[at] + SubtableShape.offset(shape.second(hashes[at])), 2);
        return ++at < keys;
    }

    private boolean addBlock() {
        pair.locate(hashes[at]);
        pair.read(memory, subtables[at]);
        int index = pair.nextCandidate(HashBits.fingerprint(hashes[at]), 0);
        if (index < BucketPair.WORDS) {
            addLines(SlotWord.address(pair.word(index)), Math.min(LINES_PER_KEY, SlotWord.units(pair.word(index))));
        }
        return ++at < keys;
    }

    private void addLines(long address, int count) {
        for (int i = 0; i < count; i++) {
            lines[lineCount++] = address + (long) i * Memory.GRANULE;
        }
    }
}
