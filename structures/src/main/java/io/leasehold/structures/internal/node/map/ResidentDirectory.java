package io.leasehold.structures.internal.node.map;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.HeaderWord;
import io.leasehold.structures.internal.format.map.MapRoot;

/// Reaches the directory of a map in the node's memory. The engine reads it for each operation, so it has no copy that could be stale.
/// Not thread-safe.
final class ResidentDirectory {
    private static final int COPIED_ENTRIES = 1024;

    private final ResidentMemory memory;
    private final MapRoot root;
    // What the last lookup has found.
    private long table;
    private int depth;

    ResidentDirectory(ResidentMemory memory, MapRoot root) {
        this.memory = memory;
        this.root = root;
    }

    /// The entry for the keys with `hash`.
    long entry(long hash) {
        table = root.depthAddress();
        long depthWord = memory.word(table);
        if (MapRoot.movedTo(depthWord) != 0) {
            table = MapRoot.movedTo(depthWord);
            depthWord = memory.word(table);
        }
        if (depthWord < 0 || depthWord > depthMax()) {
            throw new Declined("the directory is damaged");
        }
        depth = (int) depthWord;
        return memory.word(MapRoot.entryAddress(table, HashBits.suffix(hash, depth)));
    }

    int depth() {
        long _ = entry(0);
        return depth;
    }

    /// A client moves the directory out of the root, because that upgrades the format.
    int depthMax() {
        return table == root.depthAddress() ? root.rootDepth() : root.maxDepth();
    }

    /// Declines unless the engine may flip the entries of a subtable, and all of them lead to it.
    void requireSettled(long subtable, int subtableDepth, long suffix) {
        if (subtableDepth > depth || memory.isLocked(table, root.directoryBytes(table))) {
            throw new Declined("a client holds the directory");
        }
        for (long index = suffix; index < 1L << depth; index += 1L << subtableDepth) {
            if (MapRoot.entrySubtable(memory.word(MapRoot.entryAddress(table, index))) != subtable) {
                throw new Declined("a client has not finished flipping the directory");
            }
        }
    }

    /// Has the entries of a settled subtable lead to where its `header` says.
    void flip(int subtableDepth, long suffix, long header) {
        if (depth < HeaderWord.nextDepth(header)) {
            deepen();
        }
        for (long index = suffix; index < 1L << depth; index += 1L << subtableDepth) {
            memory.setWord(MapRoot.entryAddress(table, index),
                    MapRoot.entry(HeaderWord.nextDepth(header), HeaderWord.next(header, index, root.shape().bytes())));
        }
    }

    /// Writes the upper half first, and then the depth that makes it count.
    private void deepen() {
        int half = 1 << depth;
        long[] entries = new long[Math.min(half, COPIED_ENTRIES)];
        for (long from = 0; from < half; from += entries.length) {
            memory.read(MapRoot.entryAddress(table, from), entries, 0, entries.length);
            memory.write(MapRoot.entryAddress(table, half + from), entries, entries.length);
        }
        memory.setWord(table, ++depth);
    }
}
