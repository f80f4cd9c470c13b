package io.leasehold.structures.internal.retry;

import com.google.common.base.Throwables;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.NodeUnavailableException;

/// Tells a node that turns a client away from one that is unreachable. Both are retried as outages, but must not be reported alike.
public final class Rejections {
    private Rejections() {
    }

    /// Whether a connection has failed over a token or a certificate.
    public static boolean isOfCredentials(Throwable failure) {
        return Throwables.getCausalChain(failure).stream().anyMatch(AccessDeniedException.class::isInstance);
    }

    /// Whether the node has had no room for a call or a session.
    public static boolean isOfCapacity(Throwable failure) {
        return Throwables.getCausalChain(failure).stream().anyMatch(CapacityException.class::isInstance);
    }

    /// Whether the client lacks a right. Background work ends at that, whereas it outlasts [a lockout][RetryDeadline#lockedOut], which
    /// the renewal of a node's certificate may end.
    public static boolean isOfPolicy(Throwable failure) {
        return failure instanceof AccessDeniedException && !(failure.getCause() instanceof NodeUnavailableException);
    }
}
