package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;

/// Thrown by what serves a request to refuse it: it had no effect.
public final class RefusedException extends Exception {
    private static final long serialVersionUID = 1;

    private final Reason reason;

    public RefusedException(Reason reason, String detail) {
        // No stack trace: it is an answer, and a client can cause any number of them.
        super(detail, null, false, false);
        this.reason = reason;
    }

    public Failed reply() {
        return new Failed(reason, ControlCodec.detail(String.valueOf(getMessage())));
    }
}
