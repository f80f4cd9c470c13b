package io.leasehold.structures.internal.format.queue;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.memory.Memory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// Holds one block of [RunBlocks] on the Java heap, for the resident engine. It is reused from block to block. Not thread-safe.
public final class RunBuffer {
    private static final int KEPT_BYTES_MAX = 64 << 10;

    private final int codecId;
    private final CRC32C check = new CRC32C();
    private byte[] bytes = {};
    private ByteBuffer fields = ByteBuffer.wrap(bytes);
    private int length;
    // The element that was read.
    private int elementAt;
    private int elementBytes;

    public RunBuffer(int codecId) {
        this.codecId = codecId;
    }

    private void resize(int newLength) {
        length = newLength;
        if (bytes.length < length) {
            bytes = new byte[length > KEPT_BYTES_MAX ? length : Integer.highestOneBit(length) * 2];
            fields = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    /// Lets go of the room for a long block.
    public void trim() {
        if (bytes.length > KEPT_BYTES_MAX) {
            bytes = new byte[0];
            resize(Memory.GRANULE);
        }
    }

    /// How many of `count` elements fit one block, which is one at least.
    ///
    /// @param elements as for [#build]
    public static int fitting(ByteBuffer elements, int start, int count) {
        int fit = 0;
        for (int at = start, bytes = 0; fit < Math.min(count, QueueSlot.RUN_MAX); fit++) {
            bytes += elements.getInt(at);
            if (fit > 0 && bytes > RunBlocks.TOGETHER_BYTES_MAX) {
                break;
            }
            at += Integer.BYTES + elements.getInt(at);
        }
        return fit;
    }

    /// Builds the block of `count` elements, and returns its length.
    ///
    /// @param elements has them from `start` on, each behind its length
    public int build(ByteBuffer elements, int start, int count) {
        int end = start;
        for (int i = 0; i < count; i++) {
            end += Integer.BYTES + elements.getInt(end);
        }
        int contentBytes = end - start;
        resize(Math.ceilDiv(RunBlocks.ENDS_AT + contentBytes, Memory.GRANULE) * Memory.GRANULE);
        int first = RunBlocks.ENDS_AT + count * Integer.BYTES;
        for (int i = 0, from = start, encoded = 0; i < count; i++) {
            int size = elements.getInt(from);
            elements.get(from + Integer.BYTES, bytes, first + encoded, size);
            from += Integer.BYTES + size;
            encoded += size;
            fields.putInt(RunBlocks.ENDS_AT + i * Integer.BYTES, encoded);
        }
        Arrays.fill(bytes, RunBlocks.ENDS_AT + contentBytes, length, (byte) 0);
        fields.putShort(RunBlocks.FORMAT_AT, RunBlocks.FORMAT).putShort(RunBlocks.COUNT_AT, (short) count)
                .putInt(RunBlocks.CODEC_AT, codecId).putInt(RunBlocks.LENGTH_AT, contentBytes)
                .putInt(RunBlocks.CHECKSUM_AT, checksum(contentBytes));
        return length;
    }

    public void write(ResidentMemory memory, long block) {
        memory.write(block, bytes, 0, length);
    }

    /// Copies and checks the block of `run` in `segment`.
    public void read(ResidentMemory memory, long segment, long run) {
        resize(Math.max(Memory.GRANULE, QueueSlot.lengthBytes(run)));
        memory.read(SegmentLayout.addressOfBlock(segment, run), bytes, 0, length);
        int count = QueueSlot.runCount(run);
        int contentBytes = fields.getInt(RunBlocks.LENGTH_AT);
        if (fields.get(RunBlocks.FORMAT_AT) != RunBlocks.FORMAT || fields.getInt(RunBlocks.CODEC_AT) != codecId
                || fields.getShort(RunBlocks.COUNT_AT) != count || contentBytes < count * Integer.BYTES
                || contentBytes > length - RunBlocks.ENDS_AT || fields.getInt(RunBlocks.CHECKSUM_AT) != checksum(contentBytes)) {
            throw new Declined("a block is damaged");
        }
    }

    /// Finds the element `index` in the block that was read.
    public void select(int index) {
        int count = fields.getShort(RunBlocks.COUNT_AT);
        int contentBytes = fields.getInt(RunBlocks.LENGTH_AT);
        int from = index == 0 ? 0 : fields.getInt(RunBlocks.ENDS_AT + (index - 1) * Integer.BYTES);
        int to = fields.getInt(RunBlocks.ENDS_AT + index * Integer.BYTES);
        if (from < 0 || to < from || to > contentBytes - count * Integer.BYTES) {
            throw new Declined("an element lies outside its block");
        }
        elementAt = RunBlocks.ENDS_AT + count * Integer.BYTES + from;
        elementBytes = to - from;
    }

    public int elementBytes() {
        return elementBytes;
    }

    public void putElement(ByteBuffer into) {
        into.put(bytes, elementAt, elementBytes);
    }

    private int checksum(int contentBytes) {
        check.reset();
        check.update(bytes, RunBlocks.ENDS_AT, contentBytes);
        return (int) check.getValue();
    }
}
