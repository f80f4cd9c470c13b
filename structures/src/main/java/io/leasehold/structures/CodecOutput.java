package io.leasehold.structures;

import io.leasehold.structures.internal.memory.LittleEndian;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Where the writer of [Codec#of] puts the parts of a value; numbers are little-endian. For one thread.
public final class CodecOutput {
    private byte[] bytes = new byte[64];
    private MemorySegment segment = MemorySegment.ofArray(bytes);
    private int size;
    /// How many records are being written.
    int depth;
    /// Unless it is `null`, each set and map notes here how far each of its elements lies from its place in the order of their bytes.
    @Nullable List<Integer> moves;

    CodecOutput() {
    }

    /// Puts one byte.
    public CodecOutput putByte(byte value) {
        reserve(1);
        bytes[size++] = value;
        return this;
    }

    /// Puts one byte, 1 for `true`.
    public CodecOutput putBoolean(boolean value) {
        return putByte((byte) (value ? 1 : 0));
    }

    /// Puts 4 bytes.
    public CodecOutput putInt(int value) {
        reserve(Integer.BYTES);
        segment.set(LittleEndian.INT, size, value);
        size += Integer.BYTES;
        return this;
    }

    /// Puts 8 bytes.
    public CodecOutput putLong(long value) {
        reserve(Long.BYTES);
        segment.set(LittleEndian.LONG, size, value);
        size += Long.BYTES;
        return this;
    }

    /// Puts 8 bytes.
    public CodecOutput putDouble(double value) {
        return putLong(Double.doubleToRawLongBits(value));
    }

    /// Puts a length of 4 bytes, then the bytes.
    public CodecOutput putBytes(byte[] value) {
        return putInt(value.length).putRaw(value);
    }

    /// An empty output for a part of this one's value.
    CodecOutput nested() {
        CodecOutput part = new CodecOutput();
        part.depth = depth;
        return part;
    }

    byte[] toBytes() {
        return Arrays.copyOf(bytes, size);
    }

    CodecOutput putRaw(byte[] value) {
        reserve(value.length);
        System.arraycopy(value, 0, bytes, size, value.length);
        size += value.length;
        return this;
    }

    /// Puts a length of 4 bytes, then the string as UTF-8.
    public CodecOutput putString(String value) {
        return putBytes(value.getBytes(StandardCharsets.UTF_8));
    }

    /// Inserts a number that is not negative before the byte `at`, as unsigned LEB128. So a length can precede what was written first.
    void insertVarint(int at, int value) {
        int width = Math.ceilDiv(Integer.SIZE - Integer.numberOfLeadingZeros(value | 1), 7);
        reserve(width);
        System.arraycopy(bytes, at, bytes, at + width, size - at);
        size += width;
        for (int i = 0; i < width; i++) {
            bytes[at + i] = (byte) ((value >>> (7 * i)) | (i < width - 1 ? 0x80 : 0));
        }
    }

    int size() {
        return size;
    }

    void copyTo(MemorySegment into) {
        MemorySegment.copy(segment, 0, into, 0, size);
    }

    private void reserve(int more) {
        if (size + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + more));
            segment = MemorySegment.ofArray(bytes);
        }
    }
}
