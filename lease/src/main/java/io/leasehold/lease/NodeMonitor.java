package io.leasehold.lease;

import io.leasehold.rdma.internal.shared.InternalApi;
import java.net.InetSocketAddress;

/// The HTTP server of `node --http`, which the module `leasehold-tools` provides.
/// @hidden
@InternalApi
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know this standard tag.
public interface NodeMonitor extends AutoCloseable {
    /// Where it listens.
    InetSocketAddress address();

    @Override
    void close();

    /// What that module provides to [java.util.ServiceLoader].
    /// @hidden
    @InternalApi
    interface Factory {
        /// Starts to serve.
        ///
        /// @throws java.io.UncheckedIOException if it cannot listen at `address`
        NodeMonitor start(MemoryNode node, NodeOptions options, NodeSettings settings, InetSocketAddress address);
    }
}
