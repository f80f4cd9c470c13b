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
import java.util.Arrays;

/// Finds the likely slots of several keys at once, and brings their blocks into the processor's cache. A lookup alone waits for one miss
/// after the other, which is half of its time in a large map. Not thread-safe.
final class Prefetcher {
    /// The core's first cache holds the lines of so many keys.
    static final int KEYS_MAX = 64;
    private static final int LINES_PER_KEY = 4;

    private final ResidentMemory memory;
    private final ResidentDirectory directory;
    private final SubtableShape shape;
    private final BucketPair pair;
    private final long[] hashes = new long[KEYS_MAX];
    /// For each key its subtable, and then the address of its likely slot.
    private final long[] places = new long[KEYS_MAX];
    private final long[] words = new long[KEYS_MAX];
    private final long[] lines = new long[LINES_PER_KEY * KEYS_MAX];
    private int keys;
    private int at;
    private int lineCount;
    private long generation;

    Prefetcher(ResidentMemory memory, ResidentDirectory directory, SubtableShape shape) {
        this.memory = memory;
        this.directory = directory;
        this.shape = shape;
        pair = new BucketPair(shape);
    }

    /// Notes a key, of which there are at most [#KEYS_MAX] before each [#fetch].
    void set(int index, long hash) {
        hashes[index] = hash;
    }

    long hash(int index) {
        return hashes[index];
    }

    /// The word that the key's likely slot has had; 0 if there is none, or if its subtable may be gone by now.
    long word(int index) {
        return generation == memory.generation() ? words[index] : 0;
    }

    long slot(int index) {
        return places[index];
    }

    /// Fetches what the first keys need, one at least.
    void fetch(int count) {
        keys = count;
        generation = memory.generation();
        try {
            directory.entries(hashes, places, count);
            fetchBuckets();
            at = 0;
            lineCount = 0;
            NoInline.repeat(Prefetcher::addBlock, this);
            memory.prefetch(lines, lineCount);
        } catch (Declined _) {
            // The lookup itself meets the damage.
            Arrays.fill(words, 0);
        }
    }

    private void fetchBuckets() {
        lineCount = 0;
        for (int i = 0; i < keys; i++) {
            places[i] = MapRoot.entrySubtable(places[i]);
            addLines(places[i] + SubtableShape.offset(shape.first(hashes[i])), 2);
            addLines(places[i] + SubtableShape.offset(shape.second(hashes[i])), 2);
        }
        memory.prefetch(lines, lineCount);
    }

    private boolean addBlock() {
        pair.locate(hashes[at]);
        int index = pair.readFirstCandidate(memory, places[at], HashBits.fingerprint(hashes[at]));
        long word = index < BucketPair.WORDS ? pair.word(index) : 0;
        words[at] = SlotWord.isCommitted(word) && !SlotWord.isFrozen(word) ? word : 0;
        if (word != 0) {
            places[at] = pair.address(index);
            addLines(SlotWord.address(word), Math.min(LINES_PER_KEY, SlotWord.units(word)));
        }
        return ++at < keys;
    }

    private void addLines(long address, int count) {
        for (int i = 0; i < count; i++) {
            lines[lineCount++] = address + (long) i * Memory.GRANULE;
        }
    }
}
