package io.leasehold.examples.s3.protocol;

/// A refusal that the client gets as an error document. The request has changed no object, unless the code is `InternalError`.
public final class S3Exception extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final ErrorCode code;

    S3Exception(ErrorCode code, String message) {
        super(message);
        this.code = code;
    }

    /// Which error it is.
    public ErrorCode code() {
        return code;
    }
}
