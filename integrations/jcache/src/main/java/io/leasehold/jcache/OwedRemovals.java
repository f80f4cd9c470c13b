package io.leasehold.jcache;

import io.leasehold.structures.RemoteCache;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Records the entries that this process has failed to replace or remove, until their nodes confirm a removal. Thread-safe.
final class OwedRemovals {
    /// Beyond this the process owes a removal of all entries. It suffices for about 10,000 short keys.
    private static final long BYTES_MAX = 1 << 20;
    private static final int OVERHEAD_BYTES = 96;

    /// Each key has the version of its last failure, since a removal confirms only the failures before it.
    private final Map<ByteBuffer, Long> keys = new HashMap<>();
    /// The partitions that have been cleared since [#clearVersion].
    private final Set<Integer> cleared = new HashSet<>();
    private long version;
    /// It is 0 unless all entries are owed.
    private long clearVersion;
    private long bytes;
    private volatile boolean isEmpty = true;

    /// What one partition is owed.
    record Due(int partition, long version, boolean isWhole, List<byte[]> keys) {
    }

    boolean isEmpty() {
        return isEmpty;
    }

    /// @param failed `null` for all
    synchronized void add(@Nullable Collection<byte[]> failed) {
        version++;
        if (failed != null) {
            for (byte[] key : failed) {
                if (RemoteCache.takes(key.length, 0) && keys.put(ByteBuffer.wrap(key.clone()), version) == null) {
                    bytes += key.length + OVERHEAD_BYTES;
                }
            }
        }
        if (failed == null || bytes > BYTES_MAX) {
            clearVersion = version;
            cleared.clear();
            keys.clear();
            bytes = 0;
        }
        isEmpty = clearVersion == 0 && keys.isEmpty();
    }

    synchronized boolean has(byte[] key, int partition) {
        return hasWhole(partition) || keys.containsKey(ByteBuffer.wrap(key));
    }

    private boolean hasWhole(int partition) {
        return clearVersion != 0 && !cleared.contains(partition);
    }

    synchronized Due of(int partition, ToIntFunction<byte[]> partitionOf) {
        return new Due(partition, version, hasWhole(partition),
                keys.keySet().stream().map(ByteBuffer::array).filter(key -> partitionOf.applyAsInt(key) == partition).toList());
    }

    synchronized void strike(Due done, int partitions) {
        for (byte[] key : done.keys) {
            if (keys.getOrDefault(ByteBuffer.wrap(key), Long.MAX_VALUE) <= done.version) {
                keys.remove(ByteBuffer.wrap(key));
                bytes -= key.length + OVERHEAD_BYTES;
            }
        }
        if (done.isWhole && done.version >= clearVersion) {
            cleared.add(done.partition);
        }
        if (IntStream.range(0, partitions).allMatch(cleared::contains)) {
            clearVersion = 0;
        }
        isEmpty = clearVersion == 0 && keys.isEmpty();
    }
}
