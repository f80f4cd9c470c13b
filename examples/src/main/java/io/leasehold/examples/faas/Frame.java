package io.leasehold.examples.faas;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/// What one function leaves to the next in leased memory, little-endian:
///
/// ```
///   0        4        8        12       16
///   +--------+--------+--------+--------+------------- - -
///   | bytes  | width  | height | 0      | content
///   +--------+--------+--------+--------+------------- - -
/// ```
///
/// @param width of the picture in pixels; 0 if the content is an encoded picture
/// @param height of the picture in pixels; 0 if the content is an encoded picture
/// @param content not copied, not to be changed
record Frame(int width, int height, byte[] content) {
    /// What the content is preceded by.
    static final int HEADER_BYTES = 16;
    private static final int WIDTH_AT = 4;
    private static final int HEIGHT_AT = 8;
    private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    /// An encoded picture.
    static Frame encoded(byte[] content) {
        return new Frame(0, 0, content);
    }

    /// Writes it to the start of what the lease covers, which needs the right to write and no other.
    ///
    /// @throws IllegalArgumentException if it is too large for that
    void write(Range lease) {
        long length = HEADER_BYTES + (long) content.length;
        if (length > lease.lengthBytes()) {
            throw new IllegalArgumentException("the picture takes " + length + " bytes here, and there is room for " + lease.lengthBytes()
                    + "; take a smaller one");
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment bytes = arena.allocate(length);
            bytes.set(INT, 0, content.length);
            bytes.set(INT, WIDTH_AT, width);
            bytes.set(INT, HEIGHT_AT, height);
            MemorySegment.copy(content, 0, bytes, ValueLayout.JAVA_BYTE, HEADER_BYTES, content.length);
            lease.write(0, bytes);
        }
    }

    /// Reads what is at the start of what the lease covers, which needs the right to read and no other.
    ///
    /// @throws IllegalStateException if nobody has written a frame there
    static Frame read(Range lease) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment header = arena.allocate(HEADER_BYTES);
            lease.read(0, header);
            int length = header.get(INT, 0);
            if (length <= 0 || length > lease.lengthBytes() - HEADER_BYTES) {
                throw new IllegalStateException("there is no frame: its length would be " + length);
            }
            MemorySegment content = arena.allocate(length);
            lease.read(HEADER_BYTES, content);
            return new Frame(header.get(INT, WIDTH_AT), header.get(INT, HEIGHT_AT), content.toArray(ValueLayout.JAVA_BYTE));
        }
    }
}
