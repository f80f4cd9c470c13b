package io.leasehold.rdma.internal.stream;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePair;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;

/// A device that the processor emulates. Its atomics are atomic with respect to the processor's, and it connects streams.
public interface SoftwareDevice {
    /// Connects a stream to a listener, whose handler gets a [StreamRequest]. The stream uses shared memory where a queue pair would.
    ///
    /// @throws io.leasehold.rdma.RdmaException as connecting a queue pair does
    ByteStream connectStream(EndpointAddress remote, byte[] privateData, Duration timeout);

    /// Has one thread serve the connections of all queue pairs of a `group`, over TCP, and another over shared memory. The queue pair
    /// must not be connected yet, and the handlers of its completion queues must not block.
    void shareThread(QueuePair queuePair, int group);

    /// Lets the queue pair acknowledge up to 8 SENDs over shared memory together, less than a millisecond late. This suits
    /// requests and responses, whose senders do not wait for completions.
    void holdAcknowledgements(QueuePair queuePair);

    /// Has a queue pair's TCP connection put up with half a minute of silence, because heartbeats on another one show that the peer lives.
    /// Requests time out as before. It must not be connected yet.
    void pingRarely(QueuePair queuePair);

    /// Returns zeroed memory of which only the pages in use take any. Registering does not pin them here. The first call is slow.
    MemorySegment allocateSparse(long bytes, Arena arena);

    /// Runs `action` while no peer changes `range`. Their requests wait, and none fails. Nobody may open a key on the range meanwhile.
    void pauseWrites(MemorySegment range, Runnable action);
}
