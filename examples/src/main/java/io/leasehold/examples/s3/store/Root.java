package io.leasehold.examples.s3.store;

import com.google.common.base.Utf8;
import java.util.List;
import java.util.UUID;

/// A bucket, with the leaves of its index.
///
/// @param stamp a new one for each change
/// @param branches in the order of their keys; the first begins at the empty key, and each ends where the next begins
record Root(UUID stamp, long createdMillis, List<Branch> branches) {
    private static final int BRANCH_OVERHEAD_BYTES = 24;

    record Branch(String low, UUID leaf) {
    }

    /// The position of the branch whose range has `key`.
    int position(String key) {
        int found = KeyOrder.search(branches, Branch::low, key);
        return found >= 0 ? found : -found - 2;
    }

    UUID leafOf(String key) {
        return branches.get(position(key)).leaf();
    }

    /// About the length of its encoding.
    int sizeBytes() {
        return branches.stream().mapToInt(branch -> BRANCH_OVERHEAD_BYTES + Utf8.encodedLength(branch.low())).sum();
    }
}
