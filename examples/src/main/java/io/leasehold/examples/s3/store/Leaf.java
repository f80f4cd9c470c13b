package io.leasehold.examples.s3.store;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// The objects of a range of keys.
///
/// @param parent the stamp of the root that it was made to succeed; if that root is gone and the current one lacks it, it is garbage
/// @param version rises with each write, so that a compare-and-swap from before that write fails
/// @param isFrozen whether it is final, because other leaves are to take its place
/// @param heads in the order of their keys
record Leaf(String bucket, UUID parent, long version, boolean isFrozen, List<Head> heads) {
    /// A new bucket names this leaf, which is not stored. So one write creates a bucket.
    static final UUID NONE_ID = new UUID(0, 0);
    static final Leaf NONE = new Leaf("", NONE_ID, 0, true, List.of());

    @Nullable Head get(String key) {
        int found = KeyOrder.search(heads, Head::key, key);
        return found < 0 ? null : heads.get(found);
    }

    @Nullable Head ceiling(String key) {
        int found = KeyOrder.search(heads, Head::key, key);
        int position = found < 0 ? -found - 1 : found;
        return position < heads.size() ? heads.get(position) : null;
    }

    /// The next version, in which `key` has `head` or is absent.
    Leaf with(String key, @Nullable Head head) {
        List<Head> changed = new ArrayList<>(heads);
        int found = KeyOrder.search(heads, Head::key, key);
        if (found >= 0) {
            changed.remove(found);
        }
        if (head != null) {
            changed.add(found < 0 ? -found - 1 : found, head);
        }
        return new Leaf(bucket, parent, version + 1, false, changed);
    }

    Leaf frozen() {
        return new Leaf(bucket, parent, version, true, heads);
    }
}
