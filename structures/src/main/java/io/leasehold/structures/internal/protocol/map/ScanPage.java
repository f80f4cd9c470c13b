package io.leasehold.structures.internal.protocol.map;

import io.leasehold.structures.internal.format.map.BlockBuffer;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Asks for the next entries of a map, in the order of their [positions][HashBits#position]. A key keeps its position through splits,
/// merges and moves, so the node needs no state for a scan.
///
/// ```
/// scan    = -2:u8 time position:u32 bytes:u32
/// results = time next:u32 (life:u64 key:bytes value:bytes)*
/// ```
/// A page has all entries from `position` to before `next`, which may be none. A life of 0 is without end.
///
/// @param bytesWanted about how long the page is to be
public record ScanPage(int position, int bytesWanted) {
    /// The position behind the last key.
    public static final int END = 1 << HashBits.DEPTH_MAX;
    public static final int BYTES = 2 * Integer.BYTES;
    public static final int BYTES_WANTED_MAX = 256 << 10;
    /// What an entry takes besides its key and its value.
    public static final int ENTRY_BYTES = Long.BYTES + 2 * Integer.BYTES;

    /// Takes the entries of a page.
    public interface Visitor {
        void visit(byte[] key, byte[] value, long lifeNanos);
    }

    public static ScanPage decode(ByteBuffer request) {
        return new ScanPage(Math.clamp(request.getInt(), 0, END), Math.clamp(request.getInt(), 1, BYTES_WANTED_MAX));
    }

    public void encode(ByteBuffer request) {
        request.putInt(position).putInt(bytesWanted);
    }

    /// Writes an entry up to its value, which must follow.
    public static void beginEntry(ByteBuffer results, BlockBuffer entry, long lifeNanos) {
        entry.putKey(results.putLong(lifeNanos).putInt(entry.keyBytes()));
        results.putInt(entry.valueBytes());
    }

    /// Reads the results behind their next position.
    public static void readEntries(ByteBuffer results, Visitor visitor) {
        while (results.hasRemaining()) {
            long lifeNanos = results.getLong();
            visitor.visit(copyOfBytes(results), copyOfBytes(results), lifeNanos);
        }
    }

    private static byte[] copyOfBytes(ByteBuffer from) {
        int length = StructureCalls.skipBytes(from);
        return Arrays.copyOfRange(StructureCalls.arrayOf(from), from.position() - length, from.position());
    }
}
