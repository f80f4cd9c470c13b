package io.leasehold.structures.internal.map;

import com.google.common.collect.Lists;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.NearCache;
import io.leasehold.structures.Protection;
import io.leasehold.structures.internal.handle.Handle;
import io.leasehold.structures.internal.handle.Origin;
import io.leasehold.structures.internal.map.layout.MapRoot;
import io.leasehold.structures.internal.map.layout.MapTraits;
import io.leasehold.structures.internal.map.layout.NewMap;
import io.leasehold.structures.internal.map.state.MapCodecs;
import io.leasehold.structures.internal.map.state.MapContext;
import io.leasehold.structures.internal.memory.leased.LeaseTerms;
import io.leasehold.structures.internal.memory.leased.LeasedMemory;
import io.leasehold.structures.internal.retry.Pacing;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The map of bytes in which one node keeps its copy of a replicated structure. The node's applier writes it, and clients read it.
/// No operation waits for an unreachable node. It is thread-safe, except that only the applier may get and set rows of a table that it
/// has created.
public final class ReplicaTable implements AutoCloseable {
    /// Heaps whose names begin so are replicas. The structure's name follows the next slash.
    public static final String HEAP_PREFIX = ReservedNames.REPLICA_PREFIX;
    /// Reads over the local link cost less than a cache saves.
    private static final MapOptions APPLIER = MapOptions.defaults().withLocationCacheEntries(0);

    private final Handle<MapEngine<byte[], byte[]>> handle;
    /// `null` at a client.
    private final @Nullable ResidentRows resident;

    private ReplicaTable(Session session, RemoteHeap heap, MapOptions options, AccessPath path, OptionalInt seed, Pacing pacing) {
        resident = seed.isEmpty() ? null : new ResidentRows(
                () -> heap.in(session.successor(Duration.ZERO)).caller().orElse(null) instanceof ResidentCaller caller ? caller : null);
        handle = Handle.open(heap.name(), new Origin(session, heap, Protection.STRUCTURE, LeaseTerms.DEFAULT, pacing),
                MapRoot.limitOf(options),
                memory -> MapEngine.of(MapContext.open(heap.name(), memory, options, Codec.BYTES, MapCodecs.ROWS,
                        new NewMap(0, seed, MapTraits.PLAIN)), path));
    }

    /// Creates a table.
    ///
    /// @param seed of the hash. All copies of a structure have the same, so a scan can go on in any of them.
    public static ReplicaTable create(Session session, String heap, int seed, Pacing pacing) {
        RemoteHeap created = session.openHeap(heap, MapRoot.bytes(MapRoot.ROOT_DEPTH_MAX));
        return new ReplicaTable(session, created, APPLIER, AccessPath.ONE_SIDED, OptionalInt.of(seed), pacing);
    }

    /// Opens a table to read it.
    static ReplicaTable open(Session session, String heap, MapOptions options, AccessPath path, Pacing pacing) {
        // A cache that does not ask the node would miss the handle's own writes, which go through the log.
        NearCache cache = options.nearCache() instanceof NearCache.Within within ? NearCache.validated(within.maxEntries())
                : options.nearCache();
        RemoteHeap opened = session.openHeap(heap);
        return new ReplicaTable(session, opened, options.withProtection(Protection.STRUCTURE).withNearCache(cache),
                path == AccessPath.AUTOMATIC && !opened.prefersCalls() ? AccessPath.ONE_SIDED : path, OptionalInt.empty(), pacing);
    }

    public byte @Nullable [] get(byte[] key) {
        return resident != null && resident.tryGet(key) ? resident.found() : handle.call(false, map -> map.driver().get(key));
    }

    /// Makes the next accesses to the first 256 of `keys` faster.
    public void prefetch(List<byte[]> keys) {
        if (resident != null) {
            resident.prefetch(keys);
        }
    }

    /// Replaces the row of `key` by what `change` makes of it, if the resident engine does that by itself. `change` returns its argument to
    /// keep the row. It may have run even if the result is false. Both buffers are views of arrays, and neither side keeps them.
    public boolean tryUpdate(byte[] key, UnaryOperator<@Nullable ByteBuffer> change) {
        return resident != null && resident.tryUpdate(key, change);
    }

    /// The row of each key, or `null`. Any thread may ask.
    public List<byte @Nullable []> getAll(List<byte[]> keys) {
        List<Change<byte[]>> gets = keys.stream().map(_ -> Change.get(MapCodecs.ROWS)).toList();
        runAll(keys, gets);
        return Lists.<Change<byte[]>, byte @Nullable []>transform(gets, Change::previous);
    }

    /// Stores each row under its key, or removes the key if the row is `null`. The keys must differ.
    public void setAll(List<byte[]> keys, List<byte @Nullable []> rows) {
        int done = resident == null || keys.isEmpty() ? 0 : resident.setAll(keys, rows);
        if (done < keys.size()) {
            runAll(keys.subList(done, keys.size()), rows.stream().skip(done)
                    .map(row -> row == null ? Change.delete(MapCodecs.ROWS) : Change.set(MapCodecs.ROWS, row, 0)).toList());
        }
    }

    /// Ends a series of changes. The handle counts as a writer for those of the resident engine too, since the node compacts a table when
    /// its last writer has left.
    public void endChanges() {
        if (resident != null && resident.takeHasWritten()) {
            handle.call(false, map -> {
                ((LeasedMemory) map.context().memory()).prepareCall(true);
                return map;
            });
        }
    }

    private void runAll(List<byte[]> keys, List<Change<byte[]>> changes) {
        for (int first = 0; first < keys.size(); first += MapDriver.BATCH_KEYS) {
            int from = first;
            handle.call(false, map -> {
                map.driver().runBatch("batch", keys, changes, from, Math.min(keys.size(), from + MapDriver.BATCH_KEYS));
                return changes;
            });
        }
    }

    long count() {
        return handle.call(false, map -> map.context().counters().count(map.context().budget("mappingCount")));
    }

    /// A weakly consistent walk through the rows of a structure, which may go on in another copy. Not thread-safe.
    public static final class Scan {
        private @Nullable ReplicaTable table;
        private @Nullable MapScan<byte[], byte[]> scan;

        /// The next keys and rows; none at the end. After a failure the walk goes on where it was.
        public List<MapScan.Found<byte[], byte[]>> next(ReplicaTable copy) {
            MapContext<byte[], byte[]> context = copy.handle.engine().context();
            MapScan<byte[], byte[]> current = scan == null ? new MapScan<>(context) : copy.equals(table) ? scan : scan.on(context);
            scan = current;
            table = copy;
            return copy.handle.call(false, map -> current.next(map.context().memory()));
        }
    }

    /// Closes this handle; the table stays.
    @Override
    public void close() {
        handle.close();
    }
}
