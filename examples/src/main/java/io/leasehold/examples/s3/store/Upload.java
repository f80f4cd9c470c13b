package io.leasehold.examples.s3.store;

import java.util.UUID;

/// A multipart upload in progress. It is only an entry for listings; the [Content] with the same id has its state.
///
/// @param id the upload's id
/// @param bucket the bucket of the object that it will become
/// @param key that object's key
/// @param initiatedMillis when it began, since 1970
public record Upload(UUID id, String bucket, String key, long initiatedMillis) {
}
