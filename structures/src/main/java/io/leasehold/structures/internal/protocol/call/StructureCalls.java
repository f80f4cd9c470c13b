package io.leasehold.structures.internal.protocol.call;

import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/// Defines the protocol by which a node runs the operations of a structure for a client. It is big-endian.
///
/// ```
/// request  = version:u8 (Open | Close | Query | Update)
/// Open     = 1:u8 description               its response holds handle:u64
/// Close    = 2:u8 handle:u64
/// Query    = 3:u8 handle:u64 operations
/// Update   = 4:u8 handle:u64 lane:u8 sequence:u64 operations
/// response = status:u8 results
/// bytes    = length:u32 byte*
/// ```
///
/// A client has one update in flight on each *lane*, and numbers them. The node keeps the last response of a lane, so an update that is
/// sent again after a lost response takes effect once.
public final class StructureCalls {
    public static final String PROVIDER = "leasehold.structures";
    public static final byte VERSION = 1;

    public static final byte OPEN = 1;
    public static final byte CLOSE = 2;
    public static final byte QUERY = 3;
    public static final byte UPDATE = 4;

    /// The results follow.
    public static final byte DONE = 0;
    /// Nothing has changed; the client runs the operations one-sidedly.
    public static final byte DECLINED = 1;
    /// The operations may have taken effect.
    public static final byte IN_DOUBT = 2;
    /// The node has no such handle, and so cannot tell what became of an earlier attempt either.
    public static final byte NO_HANDLE = 3;

    /// The first byte of a description.
    public static final byte MAP = 1;
    public static final byte QUEUE = 2;
    public static final byte WORK_QUEUE = 3;

    /// In place of an operation, it changes the settings of a work queue.
    public static final byte CONFIGURE_WORK = (byte) 128;

    public static final int LANES = 256;
    /// Longer entries and elements go one-sidedly: their transfer outweighs the round trips, and the node would have to buffer them.
    public static final int ENTRY_BYTES_MAX = 16 << 10;
    /// A batch that ends with two values of 1 MiB fits.
    public static final int REQUEST_BYTES_MAX = 3 << 20;

    private StructureCalls() {
    }

    /// Returns the description of a structure of `kind` with these codecs.
    public static byte[] describe(byte kind, Codec<?>... codecs) {
        List<byte[]> names = Stream.of(codecs).map(codec -> codec.name().getBytes(StandardCharsets.UTF_8)).toList();
        ByteBuffer description = ByteBuffer.allocate(1 + names.stream().mapToInt(StructureCalls::sizeOf).sum()).put(kind);
        names.forEach(name -> putBytes(description, name));
        return description.array();
    }

    /// The array of a request or a response, whose indices are the buffer's.
    public static byte[] arrayOf(ByteBuffer message) {
        if (message.arrayOffset() != 0) {
            throw new IllegalArgumentException("the buffer is a slice of its array");
        }
        return message.array();
    }

    /// Reads the name of the next codec of a description.
    public static String getName(ByteBuffer description) {
        int length = skipBytes(description);
        return new String(arrayOf(description), description.position() - length, length, StandardCharsets.UTF_8);
    }

    /// The length of a query or an update before its operations.
    public static int headerBytes(boolean isUpdate) {
        return isUpdate ? 3 + 2 * Long.BYTES : 2 + Long.BYTES;
    }

    private static int sizeOf(byte[] bytes) {
        return Integer.BYTES + bytes.length;
    }

    private static void putBytes(ByteBuffer into, byte[] bytes) {
        into.putInt(bytes.length).put(bytes);
    }

    /// Writes the length of `bytes`, and returns the room behind it.
    ///
    /// @param whole the array of `into`
    public static MemorySegment putRoom(ByteBuffer into, MemorySegment whole, int length) {
        int start = into.putInt(length).position();
        into.position(start + length);
        return whole.asSlice(start, length);
    }

    /// Passes `bytes` and returns their length, or throws [BufferUnderflowException] if they are cut short.
    public static int skipBytes(ByteBuffer from) {
        int length = from.getInt();
        if (length < 0 || length > from.remaining()) {
            throw new BufferUnderflowException();
        }
        from.position(from.position() + length);
        return length;
    }
}
