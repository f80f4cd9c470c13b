package io.leasehold.rdma.internal.stream;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;

/// An authenticated connection that carries bytes in order, and has no thread of its own. No method blocks.
///
/// One thread may read while another writes. Neither may be doing so when the stream is closed.
public interface ByteStream extends Closeable {
    /// Reads what has arrived, and returns the number of bytes.
    ///
    /// @throws IOException also if the peer has closed its end
    int read(ByteBuffer into) throws IOException;

    /// Writes what the stream takes, and returns the number of bytes. The next call must offer the remaining bytes again.
    int write(ByteBuffer from) throws IOException;

    /// Whether the bytes pass through shared memory, so that polling takes no system call.
    boolean isShared();

    /// The channel on which a selector waits for the stream.
    SelectableChannel channel();

    /// Prepares a wait on the [#channel()] for bytes to read, for room to write, or for both.
    ///
    /// @return the operations to select, or 0 if the stream is ready now
    int prepareWait(boolean reads, boolean writes);

    /// Ends a wait. Only this method notices that the peer of a [shared][#isShared()] stream has gone.
    void endWait() throws IOException;
}
