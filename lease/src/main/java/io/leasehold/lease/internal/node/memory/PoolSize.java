package io.leasehold.lease.internal.node.memory;

import com.google.common.base.Preconditions;
import java.util.List;
import java.util.regex.Pattern;

/// What a node sets aside for the pool that an allocation hint names.
///
/// @param blockBytes the length of each block
/// @param totalBytes the length of all blocks together
public record PoolSize(String hint, long blockBytes, long totalBytes) {
    private static final Pattern HINT = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    /// As much as the largest node has.
    public static final long BYTES_MAX = 1L << 38;
    /// As much as the smallest node has.
    private static final long GENERAL_BYTES_MIN = 1 << 20;

    /// Checks the ranges.
    public PoolSize {
        checkHint(hint);
        Preconditions.checkArgument(blockBytes > 0 && blockBytes % NodeMemory.GRANULE_BYTES == 0,
                "pool '%s' has blocks of %s bytes, which is no positive multiple of 64", hint, blockBytes);
        Preconditions.checkArgument(totalBytes > 0 && totalBytes <= BYTES_MAX && totalBytes % blockBytes == 0,
                "pool '%s' has %s bytes, which is no multiple of its blocks of %s bytes up to 256 GiB", hint, totalBytes, blockBytes);
    }

    /// Throws [IllegalArgumentException] unless a pool can have this name.
    public static String checkHint(String hint) {
        Preconditions.checkArgument(HINT.matcher(hint).matches(), "hint '%s' is not 1 to 64 ASCII letters, digits, '.', '_' or '-'", hint);
        return hint;
    }

    /// The length of all `pools` together.
    public static long sum(List<PoolSize> pools) {
        return pools.stream().mapToLong(PoolSize::totalBytes).sum();
    }

    /// Throws [IllegalArgumentException] unless a node with `memoryBytes` has room for `pools`.
    public static void checkFit(List<PoolSize> pools, long memoryBytes) {
        Preconditions.checkArgument(pools.isEmpty() || sum(pools) <= memoryBytes - GENERAL_BYTES_MIN,
                "the pools take %s of the node's %s bytes, and must leave it 1 MiB", sum(pools), memoryBytes);
    }
}
