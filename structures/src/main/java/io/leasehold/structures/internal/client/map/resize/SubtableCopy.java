package io.leasehold.structures.internal.client.map.resize;

import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.HeaderWord;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.format.map.SubtableShape;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Exclusive;
import io.leasehold.structures.internal.memory.LittleEndian;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.RetryBudget;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.stream.IntStream;

/// What takes the place of frozen subtables: put together in local memory, then written with one WRITE to a block that nobody
/// knows of yet. For one thread.
///
/// Of the slots only committed words are copied, thawed: a tentative one has failed by being frozen.
final class SubtableCopy {
    private final SubtableShape shape;
    private final Access access;
    private final RetryBudget budget;

    SubtableCopy(SubtableShape shape, Access access, RetryBudget budget) {
        this.shape = shape;
        this.access = access;
        this.budget = budget;
    }

    /// Writes two children of `parent` to `block`, with each entry at the position that it had.
    ///
    /// @return the header that says so
    long split(HeldSubtable parent, long block, Exclusive right) {
        MemorySegment image = image(2);
        int depth = parent.depth();
        headers(image, 0, depth + 1, parent.suffix());
        headers(image, 1, depth + 1, parent.suffix() | 1L << depth);
        int[] entries = IntStream.range(0, parent.words()).filter(parent::isEntry).toArray();
        distribute(parent, entries, hashes(parent, entries, entries.length), image);
        right.write(block, image);
        return HeaderWord.moved(depth, block);
    }

    private void distribute(HeldSubtable parent, int[] entries, long[] hashes, MemorySegment image) {
        for (int i = 0; i < entries.length; i++) {
            long child = hashes[i] >>> parent.depth() & 1;
            image.setAtIndex(LittleEndian.WORD, child * shape.words() + entries[i], SlotWord.thaw(parent.word(entries[i])));
        }
    }

    /// Writes a copy of `old` to `block`.
    ///
    /// @return the header that says so
    long same(HeldSubtable old, long block, Exclusive right) {
        MemorySegment image = image(1);
        headers(image, 0, old.depth(), old.suffix());
        put(image, old);
        right.write(block, image);
        return HeaderWord.joined(old.depth(), block);
    }

    /// Writes what two siblings hold to `block`. Entries of the second whose position is taken go to another slot of their buckets.
    ///
    /// @return the header that says so, or 0 if there is no room for one: nothing was written
    long merge(HeldSubtable first, HeldSubtable second, long block) {
        long[] words = new long[shape.words()];
        MemorySegment image = MemorySegment.ofArray(words);
        headers(image, 0, first.depth() - 1, first.suffix());
        put(image, first);
        int[] displaced = new int[second.words()];
        int count = 0;
        for (int i = 0; i < second.words(); i++) {
            if (second.isEntry(i)) {
                if (image.getAtIndex(LittleEndian.WORD, i) == 0) {
                    image.setAtIndex(LittleEndian.WORD, i, SlotWord.thaw(second.word(i)));
                } else {
                    displaced[count++] = i;
                }
            }
        }
        long[] hashes = hashes(second, displaced, count);
        for (int i = 0; i < count; i++) {
            int slot = shape.emptySlot(words, hashes[i]);
            if (slot < 0) {
                return 0;
            }
            image.setAtIndex(LittleEndian.WORD, slot, SlotWord.thaw(second.word(displaced[i])));
        }
        access.writeNow(block, image);
        return HeaderWord.joined(first.depth() - 1, block);
    }

    private MemorySegment image(int subtables) {
        return Arena.ofAuto().allocate((long) subtables * shape.bytes(), Memory.GRANULE);
    }

    private void headers(MemorySegment image, int subtable, int depth, long suffix) {
        for (int i = 0; i < shape.words(); i += SubtableShape.BUCKET_WORDS) {
            image.setAtIndex(LittleEndian.WORD, (long) subtable * shape.words() + i, HeaderWord.live(depth, suffix));
        }
    }

    private static void put(MemorySegment image, HeldSubtable old) {
        for (int i = 0; i < old.words(); i++) {
            if (old.isEntry(i)) {
                image.setAtIndex(LittleEndian.WORD, i, SlotWord.thaw(old.word(i)));
            }
        }
    }

    /// The hashes of entries, from the headers of their blocks. The blocks cannot change: nobody retires what a frozen slot refers
    /// to. They are read under whatever leases: if the right ends and somebody else finishes, so that the blocks can be retired,
    /// [HeldSubtable#forward] is refused.
    private long[] hashes(HeldSubtable held, int[] entries, int count) {
        long[] hashes = new long[count];
        for (int from = 0; from < count; from += HeldSubtable.STEPS_MAX) {
            int to = Math.min(count, from + HeldSubtable.STEPS_MAX);
            readHeaders(held, entries, from, to);
            takeHeaders(held, entries, from, to, hashes);
        }
        return hashes;
    }

    private void takeHeaders(HeldSubtable held, int[] entries, int from, int to, long[] hashes) {
        for (int i = from; i < to; i++) {
            long hash = KeyValueBlock.hash(access.data(i - from));
            if (HashBits.fingerprint(hash) != SlotWord.fingerprint(held.word(entries[i]))
                    || HashBits.suffix(hash, held.depth()) != held.suffix()) {
                throw held.strange(entries[i], hash);
            }
            hashes[i] = hash;
        }
    }

    private void postHeaders(HeldSubtable held, int[] entries, int from, int to) {
        access.next();
        for (int i = from; i < to; i++) {
            access.readFound(SlotWord.address(held.word(entries[i])), KeyValueBlock.HEADER_BYTES);
        }
    }

    private void readHeaders(HeldSubtable held, int[] entries, int from, int to) {
        while (true) {
            postHeaders(held, entries, from, to);
            try {
                access.execute();
                return;
            } catch (StaleAccess e) {
                access.restart();
                budget.retry("copy", e);
            }
        }
    }
}
