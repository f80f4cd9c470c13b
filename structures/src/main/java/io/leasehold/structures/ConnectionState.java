package io.leasehold.structures;

/// What has happened to a client's connection with one node.
public enum ConnectionState {
    /// The client has connected for the first time, or has reconnected to the node as it left it. Its handles work.
    CONNECTED,
    /// The client has no session there and is reconnecting. Operations that need the node wait.
    DISCONNECTED,
    /// The client has reconnected, but the node has restarted and lost its memory.
    NODE_RESTARTED
}
