package io.leasehold.lease.internal.node.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutOfBoundsException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.CallFrame.Aborted;
import io.leasehold.lease.internal.protocol.CallFrame.Refused;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletionException;

/// Turns what a provider throws into the frame that ends its call.
final class ProviderFailure {
    private static final System.Logger LOG = System.getLogger(ProviderFailure.class.getName());

    private ProviderFailure() {
    }

    /// The frame for a failure to validate a request, which cannot have had an effect.
    static CallFrame beforeStart(Request request, Throwable failure) {
        return new Refused(request.call(), failure instanceof IllegalArgumentException ? new Failed(Reason.BAD_REQUEST, detail(failure))
                : new Failed(Reason.UNAVAILABLE, logged(request, failure)));
    }

    /// The frame for a failure to serve a call.
    static CallFrame afterStart(Request request, Throwable thrown) {
        Throwable failure = thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
        if (!(failure instanceof LeaseException typed)) {
            return new Aborted(request.call(), logged(request, failure));
        }
        return typed.effect() == LeaseException.Effect.NONE ? new Refused(request.call(), new Failed(reason(typed), detail(typed)))
                : new Aborted(request.call(), detail(typed));
    }

    private static Reason reason(LeaseException failure) {
        return switch (failure) {
            case AccessDeniedException _ -> Reason.NOT_PERMITTED;
            case CapacityException _ -> Reason.OUT_OF_MEMORY;
            case LeaseConflictException _ -> Reason.CONFLICT;
            case LeaseExpiredException _ -> Reason.SESSION_ENDED;
            case NoSuchNameException _ -> Reason.NO_SUCH_NAME;
            case OutOfBoundsException _ -> Reason.OUT_OF_BOUNDS;
            case NodeUnavailableException _, OutcomeUnknownException _ -> Reason.UNAVAILABLE;
        };
    }

    /// The message of an unexpected failure stays in the node's log, because it may quote another client's data.
    private static String logged(Request request, Throwable failure) {
        LOG.log(Level.WARNING, "the call provider '" + request.provider() + "' failed", failure);
        return ControlCodec.detail("the provider failed with " + failure.getClass().getName() + ", which the node has logged");
    }

    /// The round trip through UTF-8 replaces unpaired surrogates, which the codec refuses.
    private static String detail(Throwable failure) {
        return new String(ControlCodec.detail(String.valueOf(failure.getMessage())).getBytes(UTF_8), UTF_8);
    }
}
