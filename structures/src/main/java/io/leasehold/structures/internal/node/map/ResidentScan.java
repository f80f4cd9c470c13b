package io.leasehold.structures.internal.node.map;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.map.BlockBuffer;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.map.ScanPage;
import java.util.Arrays;

/// Writes the entries of a [ScanPage], from the node's memory. Not thread-safe.
public final class ResidentScan {
    /// A page of a sparse map ends after so many subtables, so that other calls get their turn.
    private static final int SUBTABLES_MAX = 16;
    private static final int READS_MAX = 8;
    private static final int PREFETCHED_MAX = 32;
    private static final int LINES_PER_ENTRY = 4;
    private static final int KEPT_BYTES_MAX = 32 << 10;

    private final ResidentMemory memory;
    private final ResidentSubtable table;
    private final long firstWord;
    private final BlockBuffer entry = new BlockBuffer();
    /// The position or fingerprint of each entry that is due in the upper half, and its index in the lower.
    private final long[] order;
    private final long[] lines = new long[PREFETCHED_MAX * LINES_PER_ENTRY];

    /// Tells how much longer an entry with an expiry time lives.
    public interface Lives {
        /// Returns 0 or less if it has expired.
        long leftNanos(long expiry);
    }

    ResidentScan(ResidentMemory memory, ResidentSubtable table, long firstWord) {
        this.memory = memory;
        this.table = table;
        this.firstWord = firstWord;
        order = new long[table.words.length];
    }

    /// Appends the entries, and returns the next position.
    public int write(ScanPage page, Lives lives, GrowingBuffer results) {
        int start = results.bytes().position();
        int position = page.position();
        for (int tables = 0; position < ScanPage.END && tables < SUBTABLES_MAX; tables++) {
            int end = results.bytes().position();
            try {
                memory.pause();
                readStable(position);
                boolean fits = entryBytes() <= page.bytesWanted();
                if (!fits && end > start) {
                    break;
                }
                position = writeSubtable(position, fits ? Integer.MAX_VALUE : page.bytesWanted(), lives, results);
            } catch (Declined e) {
                if (tables == 0) {
                    throw e;
                }
                results.bytes().position(end);
                break;
            } finally {
                entry.trim(KEPT_BYTES_MAX);
            }
            if (results.bytes().position() - start >= page.bytesWanted()) {
                break;
            }
        }
        return position;
    }

    /// A key that a client removes and inserts during one read could show twice. Slots have versions, so two equal reads rule that out.
    private void readStable(int position) {
        for (int reads = 0; reads < READS_MAX; reads++) {
            table.read(HashBits.position(position));
            memory.read(table.address, order, 0, order.length);
            if (Arrays.equals(table.words, order)) {
                return;
            }
        }
        throw Declined.busy("clients keep changing the subtable");
    }

    private long entryBytes() {
        long bytes = 0;
        for (int i = 0; i < table.words.length; i++) {
            if (table.isEntry(i)) {
                int units = SlotWord.units(table.words[i]);
                bytes += units == SlotWord.LARGE ? Integer.MAX_VALUE : (long) units * Memory.GRANULE;
            }
        }
        return bytes;
    }

    /// Stops after `bytesMax`, but never among the keys of one position.
    private int writeSubtable(int from, int bytesMax, Lives lives, GrowingBuffer results) {
        int count = bytesMax == Integer.MAX_VALUE && from == HashBits.position(table.suffix) ? selectAll() : select(from);
        int start = results.bytes().position();
        for (int i = 0; i < count; i++) {
            int position = (int) (order[i] >>> Integer.SIZE);
            if (results.bytes().position() - start >= bytesMax && position != order[i - 1] >>> Integer.SIZE) {
                return position;
            }
            if (i % PREFETCHED_MAX == 0) {
                prefetch(i, Math.min(count, i + PREFETCHED_MAX));
            }
            writeEntry((int) order[i], lives, results);
        }
        return (from | ((1 << (HashBits.DEPTH_MAX - table.depth)) - 1)) + 1;
    }

    /// A map's only subtable goes by fingerprints as in `MapScan`, so that both paths show a small map alike.
    private int selectAll() {
        int count = 0;
        for (int i = 0; i < table.words.length; i++) {
            if (table.isEntry(i)) {
                order[count++] = ((long) SlotWord.fingerprint(table.words[i]) << Integer.SIZE) | i;
            }
        }
        if (table.depth == 0) {
            Arrays.sort(order, 0, count);
        }
        return count;
    }

    private int select(int from) {
        table.readHashes();
        int count = 0;
        for (int i = 0; i < table.words.length; i++) {
            int position = table.isEntry(i) ? HashBits.position(table.hash(i)) : -1;
            if (position >= from) {
                order[count++] = ((long) position << Integer.SIZE) | i;
            }
        }
        Arrays.sort(order, 0, count);
        return count;
    }

    private void prefetch(int from, int to) {
        int count = 0;
        for (int i = from; i < to; i++) {
            long slot = table.words[(int) order[i]];
            for (int line = 0; line < Math.min(LINES_PER_ENTRY, SlotWord.units(slot)); line++) {
                lines[count++] = SlotWord.address(slot) + (long) line * Memory.GRANULE;
            }
        }
        memory.prefetch(lines, count);
    }

    private void writeEntry(int index, Lives lives, GrowingBuffer results) {
        long slot = table.words[index];
        long block = SlotWord.address(slot);
        int units = SlotWord.units(slot);
        entry.read(memory, block,
                units == SlotWord.LARGE ? KeyValueBlock.bytes(BlockBuffer.readKeyBytes(memory, block), 0) : units * Memory.GRANULE);
        requireIntact(entry.isKeyIntact() && entry.firstWord() == firstWord && SlotWord.unitsOf(entry.blockBytes()) == units);
        table.requireOwn(index, entry.hash());
        long lifeNanos = entry.expiry() == 0 ? 0 : lives.leftNanos(entry.expiry());
        if (entry.expiry() != 0 && lifeNanos <= 0) {
            return;
        }
        if (entry.valueBytes() > StructureCalls.VALUE_BYTES_MAX
                || !results.tryRoom(ScanPage.ENTRY_BYTES + entry.keyBytes() + entry.valueBytes())) {
            throw new Declined("the node has no room for the entry");
        }
        ScanPage.beginEntry(results.bytes(), entry, lifeNanos);
        if (entry.isWhole()) {
            requireIntact(entry.isValueIntact());
            entry.putValue(results.bytes());
        } else {
            requireIntact(entry.readValue(memory, block, results.bytes()));
        }
    }

    private static void requireIntact(boolean isIntact) {
        if (!isIntact) {
            throw Declined.damaged("a block is not intact");
        }
    }
}
