package io.leasehold.lease;

import org.jspecify.annotations.Nullable;

/// Thrown when the connection broke, or the time was over, after a request was sent and before it was answered: the word or range
/// **may** have changed. Read it before trying again. Of a request to the node to allocate, free, create, retire or destroy it says
/// that the node **may** have done it or do it yet; what it allocates too late is given back.
///
/// A READ and a WRITE are repeated by the session when the connection breaks. If that of a WRITE failed too, the cause is that
/// failure; an atomic is never repeated, and then there is no cause.
///
/// It is also thrown when the node refuses a WRITE longer than one packet, because the lease may have ended after the first packets
/// were written. The cause is then a [LeaseExpiredException] or an [AccessDeniedException]. A packet holds 256 to 4,096 bytes on an
/// RDMA device, 16 KiB over shared memory and 64 KiB on the other links of the software fabric.
public final class OutcomeUnknownException extends LeaseException {
    private static final long serialVersionUID = 1;

    OutcomeUnknownException(String message, @Nullable Throwable cause) {
        super(Effect.UNKNOWN, false, message, cause);
    }

    /// For structures made of leases, which were changed by an operation whose result cannot be known any more.
    public static OutcomeUnknownException of(String message, @Nullable Throwable cause) {
        return new OutcomeUnknownException(message, cause);
    }
}
