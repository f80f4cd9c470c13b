package io.leasehold.rdma.internal.stream;

/// Shares a listener with another handler, and tells its own requests by their private data.
public interface StreamHandler {

    /// Accepts or rejects a request if it is for this handler, and returns whether it was.
    boolean handle(StreamRequest request);
}
