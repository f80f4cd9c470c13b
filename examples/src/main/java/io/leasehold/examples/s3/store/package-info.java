/// Buckets, objects and uploads in remote maps that several servers share.
///
/// A [io.leasehold.examples.s3.store.Head] in the ordered index of a bucket names a [io.leasehold.examples.s3.store.Content], which names
/// immutable chunks. One compare-and-swap in the index makes an object appear, change or disappear.
package io.leasehold.examples.s3.store;
