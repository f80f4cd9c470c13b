package io.leasehold.structures.internal.protocol.map;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.format.map.MapTraits;

/// Checks that an entry is short enough for a managed map, at the client and at the node.
public final class ManagedEntryLengths {
    private ManagedEntryLengths() {
    }

    public static boolean areLengths(int keyBytes, int valueBytes) {
        return Math.min(keyBytes, valueBytes) >= 0 && keyBytes <= KeyValueBlock.KEY_BYTES_MAX
                && valueBytes <= MapTraits.ENTRY_BYTES_MAX - keyBytes;
    }

    public static void requireLengths(int keyBytes, int valueBytes) {
        Preconditions.checkArgument(areLengths(keyBytes, valueBytes), "a key of %s bytes and a value of %s are too long for a cache or a"
                + " map with events: a key may have 64 KiB, and both together 1 MiB", keyBytes, valueBytes);
    }
}
