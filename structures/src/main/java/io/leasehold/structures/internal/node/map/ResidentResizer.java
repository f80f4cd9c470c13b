package io.leasehold.structures.internal.node.map;

import io.leasehold.lease.HeapKind;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.events.StructureEvents;
import io.leasehold.structures.internal.format.map.HeaderWord;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.format.map.SubtableShape;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Splits and merges by the steps of `Resizer`: freeze, copy, forward, flip and retire. Not thread-safe.
///
/// The node grants no exclusive lease while the engine works, so the absence of such leases stands for having them. The engine never
/// finishes a client's work. If it stops halfway, a client finishes the engine's as it would a dead client's.
final class ResidentResizer {
    private final ResidentMemory memory;
    private final ResidentDirectory directory;
    private final SubtableShape shape;
    private final ResidentSubtable first;
    private final ResidentSubtable second;
    private final long[] image;

    ResidentResizer(ResidentMemory memory, ResidentDirectory directory, SubtableShape shape) {
        this.memory = memory;
        this.directory = directory;
        this.shape = shape;
        first = new ResidentSubtable(memory, directory, shape);
        second = new ResidentSubtable(memory, directory, shape);
        image = new long[2 * shape.words()];
    }

    /// Reads the subtable of `hash`, which is valid until the next call of any method.
    ResidentSubtable read(long hash) {
        first.read(hash);
        return first;
    }

    /// Splits the subtable of `hash`, or only reserves the memory for that. The caller looks again in either case.
    void split(long hash) {
        requireAtomics(1);
        if (!memory.has(HeapKind.INDEX, 2 * shape.bytes())) {
            memory.reserve(HeapKind.INDEX, 2 * shape.bytes());
            return;
        }
        first.read(hash);
        if (first.depth >= directory.depthMax()) {
            throw new Declined("the directory has no room");
        }
        // A merger that holds the sibling may still decide about this subtable.
        if (first.depth > 0 && memory.isLocked(MapRoot.entrySubtable(directory.entry(hash ^ 1L << (first.depth - 1))), shape.bytes())) {
            throw new Declined("a client holds the sibling");
        }
        first.requireReplaceable();
        StructureEvents.@Nullable Split event = StructureEvents.begun(StructureEvents.Split::new);
        first.freeze();
        distribute();
        long header = HeaderWord.moved(first.depth, write(2));
        first.forward(header);
        first.flipAndRetire(header);
        if (event != null) {
            // Only a recording is worth the count.
            StructureEvents.split(event, memory.name(), first.depth, SubtableShape.entries(first.words));
        }
    }

    private void requireAtomics(int subtables) {
        if (subtables * shape.slots() > memory.atomicsMax()) {
            throw new Declined("a client freezes a subtable faster, with few doorbells");
        }
    }

    private void distribute() {
        first.readHashes();
        clear(0, first.depth + 1, first.suffix);
        clear(1, first.depth + 1, first.suffix | 1L << first.depth);
        for (int i = 0; i < first.words.length; i++) {
            if (first.isEntry(i)) {
                image[(int) (first.hash(i) >>> first.depth & 1) * first.words.length + i] = SlotWord.thaw(first.words[i]);
            }
        }
    }

    private void clear(int subtable, int depth, long suffix) {
        int start = subtable * shape.words();
        Arrays.fill(image, start, start + shape.words(), 0);
        for (int i = 0; i < shape.words(); i += SubtableShape.BUCKET_WORDS) {
            image[start + i] = HeaderWord.live(depth, suffix);
        }
    }

    private long write(int subtables) {
        long block = memory.allocate(HeapKind.INDEX, subtables * shape.bytes());
        memory.write(block, image, subtables * shape.words());
        return block;
    }

    /// Merges the subtable of `hash` with its sibling if they are sparse, and the result with its sibling, and so on.
    void mergeAround(long hash) {
        requireAtomics(2);
        long at = hash;
        for (int i = 0; i < SubtableShape.MERGES_MAX; i++) {
            memory.pause();
            first.read(at);
            int entries = SubtableShape.entries(first.words);
            if (first.depth == 0 || !shape.isSparse(entries)) {
                return;
            }
            long bit = 1L << (first.depth - 1);
            second.read(at ^ bit);
            int others = SubtableShape.entries(second.words);
            if (second.depth > first.depth && shape.isSparse(others)) {
                // Merging begins where the directory is deepest.
                at ^= bit;
            } else if (second.depth != first.depth || !shape.isSparse(entries + others)) {
                return;
            } else if (!memory.has(HeapKind.INDEX, shape.bytes())) {
                memory.reserve(HeapKind.INDEX, shape.bytes());
            } else if ((at & bit) == 0) {
                merge(first, second);
            } else {
                merge(second, first);
            }
        }
    }

    private void merge(ResidentSubtable lower, ResidentSubtable upper) {
        lower.requireReplaceable();
        upper.requireReplaceable();
        // This trial keeps the engine from freezing subtables that it then cannot merge.
        join(lower, upper);
        StructureEvents.@Nullable Merge event = StructureEvents.begun(StructureEvents.Merge::new);
        lower.freeze();
        upper.freeze();
        join(lower, upper);
        long header = HeaderWord.joined(lower.depth - 1, write(1));
        lower.forward(header);
        upper.forward(header);
        lower.flipAndRetire(header);
        upper.flipAndRetire(header);
        StructureEvents.merged(event, memory.name(), lower.depth);
    }

    /// An entry of `upper` whose position is taken goes to another slot of its buckets.
    private void join(ResidentSubtable lower, ResidentSubtable upper) {
        upper.readHashes();
        clear(0, lower.depth - 1, lower.suffix);
        for (int i = 0; i < lower.words.length; i++) {
            if (lower.isEntry(i) || upper.isEntry(i)) {
                image[i] = SlotWord.thaw(lower.isEntry(i) ? lower.words[i] : upper.words[i]);
            }
        }
        for (int i = 0; i < lower.words.length; i++) {
            if (lower.isEntry(i) && upper.isEntry(i)) {
                int slot = shape.emptySlot(image, upper.hash(i));
                if (slot < 0) {
                    throw new Declined("the buckets of an entry are full");
                }
                image[slot] = SlotWord.thaw(upper.words[i]);
            }
        }
    }
}
