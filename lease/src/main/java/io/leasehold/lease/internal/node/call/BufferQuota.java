package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.call.Caller;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.concurrent.Semaphore;

/// Bounds the bytes of payloads that the node holds for one session, and for all sessions together. Not thread-safe.
final class BufferQuota {
    /// The limit on calls already bounds such payloads. Exempting them keeps small calls working while large ones fill the buffers.
    private static final int EXEMPT_BYTES_MAX = 1024;

    private final Semaphore nodeBytes;
    private int sessionBytes;

    /// Creates an unused quota.
    ///
    /// @param nodeBytes has one permit for each byte that the node may still buffer
    BufferQuota(Semaphore nodeBytes) {
        this.nodeBytes = nodeBytes;
    }

    /// Reserves room for a payload, and returns how much to [#release] for it.
    int reserve(int payloadBytes) throws RefusedException {
        if (payloadBytes <= EXEMPT_BYTES_MAX) {
            return 0;
        }
        if (payloadBytes > Caller.BUFFERED_BYTES_MAX - sessionBytes) {
            throw new RefusedException(Reason.OUT_OF_MEMORY, "a payload of " + payloadBytes + " bytes would exceed the limit of "
                    + Caller.BUFFERED_BYTES_MAX + " bytes that the node buffers for the calls of a session");
        }
        if (!nodeBytes.tryAcquire(payloadBytes)) {
            throw new RefusedException(Reason.OUT_OF_MEMORY, "a payload of " + payloadBytes + " bytes exceeds the "
                    + nodeBytes.availablePermits() + " bytes that the node has left for calls; its Java heap sets that limit");
        }
        sessionBytes += payloadBytes;
        return payloadBytes;
    }

    void release(int reservedBytes) {
        if (reservedBytes > 0) {
            sessionBytes -= reservedBytes;
            nodeBytes.release(reservedBytes);
        }
    }
}
