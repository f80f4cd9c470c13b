package io.leasehold.structures.internal.client.map.onesided;

/// What has to happen next to a [MapOperation].
enum MapStep {
    /// [MapOperation#post] again.
    AGAIN,
    /// Nothing; the intent has the result.
    DONE,
    /// Both buckets are full: the subtable has to be split.
    SPLIT,
    /// The subtable is being split: wait, or finish it.
    AWAIT_SPLIT,
    /// Another client inserts the same key: let it.
    AWAIT_RIVAL
}
