package io.leasehold.structures;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.memory.LittleEndian;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Where the reader of [Codec#of] takes the parts of a value from, in the order in which they were put. For one thread.
///
/// Each method throws [IndexOutOfBoundsException] when the bytes are used up.
public final class CodecInput {
    private final MemorySegment from;
    private long position;
    /// How many records are being read.
    int depth;
    /// Whether a record has had a component that its reader lacks.
    boolean hasUnknown;
    /// Where the elements of the next sets and maps belong; see [CodecOutput#moves].
    @Nullable CodecInput moves;

    CodecInput(MemorySegment from) {
        this.from = from;
    }

    /// Takes one byte.
    public byte getByte() {
        return from.get(ValueLayout.JAVA_BYTE, position++);
    }

    /// Takes one byte; `true` if it is not 0.
    public boolean getBoolean() {
        return getByte() != 0;
    }

    /// Takes 4 bytes.
    public int getInt() {
        int value = from.get(LittleEndian.INT, position);
        position += Integer.BYTES;
        return value;
    }

    /// Takes 8 bytes.
    public long getLong() {
        long value = from.get(LittleEndian.LONG, position);
        position += Long.BYTES;
        return value;
    }

    /// Takes 8 bytes.
    public double getDouble() {
        return Double.longBitsToDouble(getLong());
    }

    /// Takes a length and that many bytes.
    public byte[] getBytes() {
        int length = getInt();
        byte[] value = from.asSlice(position, length).toArray(ValueLayout.JAVA_BYTE);
        position += length;
        return value;
    }

    /// Takes a length and a string of that many bytes of UTF-8.
    public String getString() {
        return new String(getBytes(), StandardCharsets.UTF_8);
    }

    /// Takes a count or a length in the shortest unsigned LEB128, and refuses one that exceeds the bytes left.
    int getVarintSize() {
        long size = 0;
        for (int shift = 0; shift < Integer.SIZE; shift += 7) {
            byte part = getByte();
            size |= (part & 0x7fL) << shift;
            if (part >= 0) {
                Preconditions.checkArgument(part != 0 || shift == 0, "a size is not in its shortest form");
                Preconditions.checkArgument(size <= remaining(), "a size of %s exceeds the %s bytes left", size, remaining());
                return Math.toIntExact(size);
            }
        }
        throw new IllegalArgumentException("a size has more than 5 bytes");
    }

    /// An input that goes on from here by itself.
    CodecInput fork() {
        return new CodecInput(from.asSlice(position));
    }

    byte[] take(int count) {
        skip(count);
        return lastTaken(count);
    }

    void skip(int count) {
        position += count;
    }

    byte[] lastTaken(long count) {
        return from.asSlice(position - count, count).toArray(ValueLayout.JAVA_BYTE);
    }

    byte[] getRest() {
        byte[] rest = from.asSlice(position).toArray(ValueLayout.JAVA_BYTE);
        position += rest.length;
        return rest;
    }

    /// The number of bytes left.
    public long remaining() {
        return from.byteSize() - position;
    }
}
