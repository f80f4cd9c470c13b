package io.leasehold.lease;

import org.jspecify.annotations.Nullable;

/// Thrown when a node has restarted and thereby lost the memory that the operation needs. Nothing was changed, and a retry cannot
/// help: open the name again. If only a part of a cluster's structure is lost, destroy the structure first.
public final class NodeRestartedException extends NodeUnavailableException {
    private static final long serialVersionUID = 1;

    NodeRestartedException(String message, @Nullable Throwable cause) {
        super(false, message, cause);
    }

    /// Reports memory that an earlier run of a node held.
    public static NodeRestartedException of(String message) {
        return new NodeRestartedException(message, null);
    }
}
