package io.leasehold.examples.s3;

import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import java.lang.System.Logger.Level;

/// Translates failures into S3's errors, which tell a client whether to retry.
final class Failures {
    private static final System.Logger LOG = System.getLogger(Failures.class.getName());

    private Failures() {
    }

    static S3Exception describe(Throwable failure) {
        return switch (failure) {
            case S3Exception refusal -> refusal;
            case LeaseException remote when remote.effect() == LeaseException.Effect.UNKNOWN ->
                    ErrorCode.INTERNAL_ERROR.because("The request may have taken effect: " + remote.getMessage());
            case CapacityException full ->
                    ErrorCode.INSUFFICIENT_STORAGE.because("The store is full, and nothing was changed: " + full.getMessage());
            case LeaseException remote when remote.isRetryable() ->
                    ErrorCode.SERVICE_UNAVAILABLE.because("Nothing was changed; try again: " + remote.getMessage());
            case LeaseException remote -> ErrorCode.INTERNAL_ERROR.because("The server has lost its store: " + remote.getMessage());
            default -> {
                LOG.log(Level.ERROR, "a request has failed", failure);
                yield ErrorCode.INTERNAL_ERROR.because("The request may have taken effect; the server's log has the cause.");
            }
        };
    }
}
