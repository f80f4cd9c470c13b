package io.leasehold.structures;

/// Learns when a [Leasehold] client loses and regains a node.
@FunctionalInterface
public interface ConnectionListener {
    /// Runs on a thread of the client, for each node in order. It may block, which delays only the next calls for that node. An exception
    /// is logged and ignored.
    void onChange(int node, ConnectionState state);
}
