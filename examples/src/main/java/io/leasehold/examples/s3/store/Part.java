package io.leasehold.examples.s3.store;

import java.util.UUID;

/// A part of an object or of an upload.
///
/// @param number from 1 to [#NUMBER_MAX]
/// @param blob the id of its chunks
/// @param sizeBytes its length
/// @param etag its MD5 in hexadecimal; empty for the only part of a plain PUT
/// @param modifiedMillis when it was stored, since 1970
public record Part(int number, UUID blob, long sizeBytes, String etag, long modifiedMillis) {
    /// The most parts of an object, as in S3.
    public static final int NUMBER_MAX = 10_000;
}
