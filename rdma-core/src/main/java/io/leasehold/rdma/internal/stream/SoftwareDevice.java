package io.leasehold.rdma.internal.stream;

import io.leasehold.rdma.EndpointAddress;
import java.time.Duration;

/// A device that the processor emulates. Its atomics are atomic with respect to the processor's, and it connects streams.
public interface SoftwareDevice {
    /// Connects a stream to a listener, whose handler gets a [StreamRequest]. The stream uses shared memory where a queue pair would.
    ///
    /// @throws io.leasehold.rdma.RdmaException as connecting a queue pair does
    ByteStream connectStream(EndpointAddress remote, byte[] privateData, Duration timeout);
}
