package io.leasehold.examples.s3.protocol;

import com.google.common.base.Utf8;

/// A bucket and a key in it. The key is empty in a request for a bucket, and both are in a request for the service.
///
/// @param bucket the name of the bucket
/// @param key any text; `.`, `..` and repeated slashes mean nothing special
public record ObjectName(String bucket, String key) {
    /// The longest key, in UTF-8.
    public static final int KEY_BYTES_MAX = 1024;

    /// Refuses a key that is too long.
    public ObjectName {
        if (Utf8.encodedLength(key) > KEY_BYTES_MAX) {
            throw ErrorCode.KEY_TOO_LONG.because("A key has at most " + KEY_BYTES_MAX + " bytes.");
        }
    }

    /// Splits a decoded path, whose first slash is optional.
    public static ObjectName ofPath(String path) {
        String rest = path.startsWith("/") ? path.substring(1) : path;
        int slash = rest.indexOf('/');
        return slash < 0 ? new ObjectName(rest, "") : new ObjectName(rest.substring(0, slash), rest.substring(slash + 1));
    }
}
