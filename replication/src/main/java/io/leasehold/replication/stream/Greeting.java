package io.leasehold.replication.stream;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// The private data with which a member asks another for a stream: `"LHMEMB" version:u16 from:i32 to:i32`, big-endian. A node that does not
/// know the version rejects the request, as it does any other bytes.
record Greeting(int from, int to) {

    private static final long MAGIC = 0x4c48_4d45_4d42_0001L;
    private static final int BYTES = Long.BYTES + 2 * Integer.BYTES;

    /// Returns `null` for the private data of anything else.
    static @Nullable Greeting decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return bytes.length == BYTES && in.getLong() == MAGIC ? new Greeting(in.getInt(), in.getInt()) : null;
    }

    byte[] encode() {
        return ByteBuffer.allocate(BYTES).putLong(MAGIC).putInt(from).putInt(to).array();
    }
}
