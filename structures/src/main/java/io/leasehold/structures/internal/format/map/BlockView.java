package io.leasehold.structures.internal.format.map;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A [KeyValueBlock] that was read, seen through objects which serve again for the next one that lies at the same place: so reading
/// the same kind of entry again and again allocates nothing. For one thread.
public final class BlockView {
    private static final int KEPT_BYTES_MAX = 1 << 16;

    private final CRC32C check = new CRC32C();
    private MemorySegment block = MemorySegment.NULL;
    private @Nullable ByteBuffer bytes;
    private @Nullable MemorySegment value;
    private int valueStart;
    private int valueBytes;

    /// Looks at `newBlock` from now on.
    public void of(MemorySegment newBlock) {
        if (newBlock != block) {
            block = newBlock;
            bytes = null;
            value = null;
        }
    }

    /// Lets go of a block that is long.
    public void trim() {
        if (block.byteSize() > KEPT_BYTES_MAX) {
            of(MemorySegment.NULL);
        }
    }

    /// As [KeyValueBlock#isKeyIntact(MemorySegment)].
    public boolean isKeyIntact() {
        return KeyValueBlock.isFormat(block) && KeyValueBlock.holdsKey(block)
                && KeyValueBlock.isKeyIntact(block, bytes(), check);
    }

    /// As [KeyValueBlock#isValueIntact(MemorySegment)].
    public boolean isValueIntact() {
        return KeyValueBlock.isValueIntact(block, bytes(), check);
    }

    /// The value of an intact block.
    public MemorySegment value() {
        int start = KeyValueBlock.HEADER_BYTES + KeyValueBlock.keyBytes(block);
        int length = KeyValueBlock.valueBytes(block);
        MemorySegment known = value;
        if (known == null || start != valueStart || length != valueBytes) {
            known = block.asSlice(start, length);
            value = known;
            valueStart = start;
            valueBytes = length;
        }
        return known;
    }

    private ByteBuffer bytes() {
        ByteBuffer known = bytes;
        if (known == null) {
            known = block.asByteBuffer();
            bytes = known;
        }
        return known.clear();
    }
}
