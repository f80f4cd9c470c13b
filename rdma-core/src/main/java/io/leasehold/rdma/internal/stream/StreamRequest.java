package io.leasehold.rdma.internal.stream;

import io.leasehold.rdma.ConnectionRequest;

/// A request that can be answered with a stream. Its private data must say whether the peer wants that or a queue pair.
public interface StreamRequest extends ConnectionRequest {
    /// Accepts the request; the caller owns the stream.
    ///
    /// @throws io.leasehold.rdma.RdmaException if the peer has gone
    ByteStream acceptStream();

    /// The penalty of the peer, whichever way the request is answered.
    Penalty penalty();
}
