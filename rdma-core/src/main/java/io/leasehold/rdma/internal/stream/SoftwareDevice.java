package io.leasehold.rdma.internal.stream;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePair;
import java.time.Duration;

/// A device that the processor emulates. Its atomics are atomic with respect to the processor's, and it connects streams.
public interface SoftwareDevice {
    /// Connects a stream to a listener, whose handler gets a [StreamRequest]. The stream uses shared memory where a queue pair would.
    ///
    /// @throws io.leasehold.rdma.RdmaException as connecting a queue pair does
    ByteStream connectStream(EndpointAddress remote, byte[] privateData, Duration timeout);

    /// Has an event loop serve a queue pair's TCP connection, instead of a thread of its own. It must not be connected yet, and the
    /// handlers of its completion queues must not block.
    void shareThread(QueuePair queuePair);
}
