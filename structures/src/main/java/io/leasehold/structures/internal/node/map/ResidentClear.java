package io.leasehold.structures.internal.node.map;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.protocol.map.Cleared;
import io.leasehold.structures.internal.protocol.map.ScanPage;
import java.util.function.LongPredicate;

/// Removes the entries of a map in the order of their [positions][HashBits#position], as many as one call may. Not thread-safe.
///
/// It removes each entry as a `delete` of its key would, so one-sided clients can write, split and merge meanwhile.
public final class ResidentClear {
    /// The map serves nobody else during a call, which therefore ends at any of these limits.
    private static final int ENTRIES_MAX = 2048;
    private static final int SLOTS_MAX = 64 << 10;
    private static final int READ_BYTES_MAX = 1 << 20;

    private final ResidentMemory memory;
    private final ResidentMap map;
    private final ResidentSubtable table;
    // The call at hand.
    private int position;
    private int removed;
    private long startBytes;

    ResidentClear(ResidentMemory memory, ResidentMap map, ResidentSubtable table) {
        this.memory = memory;
        this.map = map;
        this.table = table;
    }

    /// Clears the map from a position on. It declines only if it has got nowhere.
    ///
    /// @param remover takes the hash of a key, and returns whether it has removed its entry
    public Cleared run(int from, LongPredicate remover) {
        position = from;
        removed = 0;
        startBytes = map.readBytes();
        try {
            for (int slots = 0; position < ScanPage.END && slots < SLOTS_MAX && hasTime(); slots += map.root().shape().slots()) {
                clearSubtable(remover);
            }
        } catch (Declined e) {
            if (position == from && removed == 0) {
                throw e;
            }
        }
        return new Cleared(position, removed);
    }

    private boolean hasTime() {
        return removed < ENTRIES_MAX && map.readBytes() - startBytes < READ_BYTES_MAX;
    }

    private void clearSubtable(LongPredicate remover) {
        memory.pause();
        table.read(HashBits.position(position));
        int end = (position | ((ScanPage.END >> table.depth) - 1)) + 1;
        int count = table.sortHashes(position);
        for (int i = 0; i < count; i++) {
            long hash = table.sortedHash(i);
            position = HashBits.position(hash);
            if (!hasTime()) {
                return;
            }
            memory.pause();
            removed += remover.test(hash) ? 1 : 0;
            map.mergeNowAndThen();
        }
        position = end;
    }
}
