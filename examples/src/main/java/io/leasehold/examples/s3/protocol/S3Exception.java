package io.leasehold.examples.s3.protocol;

import com.google.common.collect.ImmutableMap;

/// A refusal that the client gets as an error document. The request has changed no object, unless the code is `InternalError`.
public final class S3Exception extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final ErrorCode code;
    private final ImmutableMap<String, String> details;

    /// @param details further elements of the error document
    S3Exception(ErrorCode code, String message, ImmutableMap<String, String> details) {
        super(message);
        this.code = code;
        this.details = details;
    }

    ImmutableMap<String, String> details() {
        return details;
    }

    /// This error with one more element in its document.
    public S3Exception with(String element, String text) {
        return new S3Exception(code, String.valueOf(getMessage()),
                ImmutableMap.<String, String>builder().putAll(details).put(element, text).buildOrThrow());
    }

    /// Which error it is.
    public ErrorCode code() {
        return code;
    }
}
