package io.leasehold.examples.s3.store;

import java.util.UUID;

/// An object as the index of its bucket has it.
///
/// @param key its key
/// @param content the id of its [Content]
/// @param sizeBytes its length
/// @param etag its entity tag, without quotes
/// @param modifiedMillis when it was stored, since 1970
public record Head(String key, UUID content, long sizeBytes, String etag, long modifiedMillis) {
}
