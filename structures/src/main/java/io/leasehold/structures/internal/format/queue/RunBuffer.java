package io.leasehold.structures.internal.format.queue;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.memory.Memory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/// Holds one block of [RunBlocks] on the Java heap, for the resident engine. It is reused from block to block. Not thread-safe.
///
/// Of a long block with one element it holds only the first line, and copies the rest straight between the call and the memory.
public final class RunBuffer {
    private static final int KEPT_BYTES_MAX = 64 << 10;
    /// Where the element of a block with one element begins, and how much of it lies in the first line.
    private static final int LONE_AT = RunBlocks.ENDS_AT + Integer.BYTES;
    private static final int LEAD_BYTES = Memory.GRANULE - LONE_AT;
    private static final byte[] EMPTY_LINE = new byte[Memory.GRANULE];

    private final ResidentMemory memory;
    private final int codecId;
    private final CRC32C check = new CRC32C();
    private byte[] bytes = {};
    private ByteBuffer fields = ByteBuffer.wrap(bytes);
    private int length;
    private boolean isPartial;
    /// The address of the block that the present call has read last, or 0.
    private long address;
    // The element that was selected.
    private int elementAt;
    private int elementBytes;

    public RunBuffer(ResidentMemory memory, int codecId) {
        this.memory = memory;
        this.codecId = codecId;
    }

    private void resize(int newLength, int count) {
        address = 0;
        length = newLength;
        isPartial = count == 1 && length > KEPT_BYTES_MAX;
        int held = heldBytes();
        if (bytes.length < held) {
            bytes = new byte[held > KEPT_BYTES_MAX / 2 ? Math.max(held, KEPT_BYTES_MAX) : Integer.highestOneBit(held) * 2];
            fields = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    private int heldBytes() {
        return isPartial ? Memory.GRANULE : length;
    }

    /// Ends a call: forgets the block, whose memory may be reused from now on, and lets go of the room for a long one.
    public void forget() {
        address = 0;
        if (bytes.length > KEPT_BYTES_MAX) {
            bytes = new byte[0];
            resize(Memory.GRANULE, 0);
        }
    }

    /// How many of `count` elements fit one block, which is one at least.
    ///
    /// @param elements has them from its position on, each behind its length
    public static int fitting(ByteBuffer elements, int count) {
        int fit = 0;
        for (int at = elements.position(), bytes = 0; fit < Math.min(count, QueueSlot.RUN_MAX); fit++) {
            bytes += elements.getInt(at);
            if (fit > 0 && bytes > RunBlocks.TOGETHER_BYTES_MAX) {
                break;
            }
            at += Integer.BYTES + elements.getInt(at);
        }
        return fit;
    }

    /// The length of the block of `count` elements, which are as for [#fitting].
    public static int lengthOf(ByteBuffer elements, int count) {
        int end = elements.position();
        for (int i = 0; i < count; i++) {
            end += Integer.BYTES + elements.getInt(end);
        }
        return Math.ceilDiv(RunBlocks.ENDS_AT + end - elements.position(), Memory.GRANULE) * Memory.GRANULE;
    }

    /// Writes the block of `count` elements, which are as for [#fitting].
    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    public void write(long block, ByteBuffer elements, int count) {
        resize(lengthOf(elements, count), count);
        int first = RunBlocks.ENDS_AT + count * Integer.BYTES;
        int from = elements.position();
        int encoded = 0;
        for (int i = 0; i < count; i++) {
            int size = elements.getInt(from);
            elements.get(from + Integer.BYTES, bytes, first + encoded, isPartial ? LEAD_BYTES : size);
            from += Integer.BYTES + size;
            encoded += size;
            fields.putInt(RunBlocks.ENDS_AT + i * Integer.BYTES, encoded);
        }
        int contentBytes = count * Integer.BYTES + encoded;
        beginChecksum(contentBytes);
        if (isPartial) {
            int restBytes = encoded - LEAD_BYTES;
            check.update(elements.array(), from - restBytes, restBytes);
            memory.write(block + length - Memory.GRANULE, EMPTY_LINE, 0, Memory.GRANULE);
            memory.write(block + Memory.GRANULE, elements.array(), from - restBytes, restBytes);
        } else {
            Arrays.fill(bytes, first + encoded, length, (byte) 0);
        }
        fields.putShort(RunBlocks.FORMAT_AT, RunBlocks.FORMAT).putShort(RunBlocks.COUNT_AT, (short) count)
                .putInt(RunBlocks.CODEC_AT, codecId).putInt(RunBlocks.LENGTH_AT, contentBytes)
                .putInt(RunBlocks.CHECKSUM_AT, (int) check.getValue());
        memory.write(block, bytes, 0, heldBytes());
    }

    /// Finds an element, and returns its length. It first copies and checks its block, unless the present call has just done so.
    public int select(ElementPlace place) {
        long block = SegmentLayout.addressOfBlock(place.segment(), place.run());
        int count = QueueSlot.runCount(place.run());
        if (block != address || block == 0) {
            read(block, QueueSlot.lengthBytes(place.run()), count);
        }
        int index = place.index();
        if (fields.getShort(RunBlocks.COUNT_AT) != count || index < 0 || index >= count) {
            throw damage();
        }
        int from = index == 0 ? 0 : fields.getInt(RunBlocks.ENDS_AT + (index - 1) * Integer.BYTES);
        int to = fields.getInt(RunBlocks.ENDS_AT + index * Integer.BYTES);
        int encoded = fields.getInt(RunBlocks.LENGTH_AT) - count * Integer.BYTES;
        if (from < 0 || to < from || to > encoded || (isPartial && (to != encoded || to < LEAD_BYTES))) {
            throw damage();
        }
        elementAt = RunBlocks.ENDS_AT + count * Integer.BYTES + from;
        elementBytes = to - from;
        return elementBytes;
    }

    private void read(long block, int blockBytes, int count) {
        // Only a forged word has several elements in a long block, and the buffer must not grow for it.
        if (count != 1 && blockBytes > 2 * RunBlocks.TOGETHER_BYTES_MAX) {
            throw damage();
        }
        resize(Math.max(Memory.GRANULE, blockBytes), count);
        memory.read(block, bytes, 0, heldBytes());
        int contentBytes = fields.getInt(RunBlocks.LENGTH_AT);
        if (fields.get(RunBlocks.FORMAT_AT) != RunBlocks.FORMAT || fields.getInt(RunBlocks.CODEC_AT) != codecId
                || contentBytes < count * Integer.BYTES || contentBytes > length - RunBlocks.ENDS_AT) {
            throw damage();
        }
        if (!isPartial) {
            beginChecksum(contentBytes);
            requireChecksum();
        }
        address = block;
    }

    /// Appends the element that was selected.
    ///
    /// @throws Declined if it is long, and turns out to be damaged
    @SuppressWarnings("ByteBufferBackingArray") // As above.
    public void putElement(ByteBuffer into) {
        into.put(bytes, elementAt, isPartial ? LEAD_BYTES : elementBytes);
        if (isPartial) {
            int restBytes = elementBytes - LEAD_BYTES;
            memory.read(address + Memory.GRANULE, into.array(), into.position(), restBytes);
            beginChecksum(0);
            check.update(into.array(), into.position(), restBytes);
            requireChecksum();
            into.position(into.position() + restBytes);
        }
    }

    /// Whether the element that was selected has these bytes.
    public boolean isElement(byte[] other, int at, int otherBytes) {
        if (otherBytes != elementBytes) {
            return false;
        }
        int held = isPartial ? LEAD_BYTES : elementBytes;
        boolean isEqual = Arrays.equals(bytes, elementAt, elementAt + held, other, at, at + held);
        byte[] piece = isEqual && isPartial ? new byte[KEPT_BYTES_MAX] : EMPTY_LINE;
        for (int done = held; isEqual && done < elementBytes; done += piece.length) {
            int pieceBytes = Math.min(piece.length, elementBytes - done);
            memory.read(address + LONE_AT + done, piece, 0, pieceBytes);
            isEqual = Arrays.equals(piece, 0, pieceBytes, other, at + done, at + done + pieceBytes);
        }
        return isEqual;
    }

    /// Takes in as much of the content as the buffer holds.
    private void beginChecksum(int contentBytes) {
        check.reset();
        check.update(bytes, RunBlocks.ENDS_AT, isPartial ? Memory.GRANULE - RunBlocks.ENDS_AT : contentBytes);
    }

    private void requireChecksum() {
        if (fields.getInt(RunBlocks.CHECKSUM_AT) != (int) check.getValue()) {
            throw damage();
        }
    }

    private static Declined damage() {
        return new Declined("a block is damaged");
    }
}
