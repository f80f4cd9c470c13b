package io.leasehold.structures.internal.client.map.mapped;

import io.leasehold.lease.internal.resident.HeapView;
import io.leasehold.lease.internal.resident.HeapViewer;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.ScannedEntry;
import io.leasehold.structures.internal.client.map.state.MapCodecs;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.format.map.ViewLookup;
import io.leasehold.structures.internal.format.map.ViewScan;
import io.leasehold.structures.internal.protocol.map.Action;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.structures.internal.value.Stored;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Serves the reads of one attachment from a view of the node's memory, as far as it can. The caller takes its usual path for the rest.
/// Thread-safe.
@SuppressWarnings("ReferenceEquality") // See ViewLookup.
public final class MappedReads<K, V> {
    /// A view costs the node a copy of the map, which a few reads do not repay.
    private static final int READS_BEFORE_VIEW = 32;

    private final MapContext<K, V> context;
    private final HeapViewer viewer;
    private final LongSupplier latestNodeNanos;
    private volatile @Nullable ViewLookup lookup;
    /// Threads may lose each other's counts, which only delays the view.
    private int reads;

    /// Learns of each `get` that the node has not seen.
    public interface Hits {
        void note(boolean isHit, long hash);
    }

    public MappedReads(MapContext<K, V> context, HeapViewer viewer) {
        this.context = context;
        this.viewer = viewer;
        latestNodeNanos = viewer::latestNodeNanos;
    }

    /// Gets a view now, and returns why reads are not all mapped, or `null`.
    public @Nullable String obstacle() {
        String obstacle = viewer.obstacle();
        reads = READS_BEFORE_VIEW;
        ViewLookup _ = replace(null);
        return obstacle;
    }

    /// Counts reads that are about to begin, and returns whether they should be tried here.
    public boolean isReady(int count) {
        if (lookup != null) {
            return true;
        }
        if (reads < READS_BEFORE_VIEW) {
            reads += count;
            return false;
        }
        return !viewer.isHopeless() && replace(null) != null;
    }

    private @Nullable ViewLookup replace(@Nullable ViewLookup failed) {
        HeapView view = viewer.afterMiss(failed == null ? null : failed.view());
        if (failed != null && failed.view().equals(view)) {
            return null;
        }
        ViewLookup next = view == null ? null : new ViewLookup(view, context.root(), context.codecs().keys().name(),
                context.codecs().values().name(), this::mayBePast, context.expiry()::isPast);
        lookup = next;
        return next;
    }

    private boolean mayBePast(long expiry) {
        return context.expiry().mayBePast(expiry, latestNodeNanos);
    }

    /// Returns the encoded value, `null` if there is none, or [ViewLookup#FAILED].
    public byte @Nullable [] find(byte[] key, boolean withValue, @Nullable Hits hits) {
        long hash = context.hasher().hashBytesToLong(key);
        ViewLookup used = lookup;
        byte[] value = find(used, key, hash, withValue);
        if (value == ViewLookup.FAILED) {
            value = find(replace(used), key, hash, withValue);
        }
        if (hits != null && withValue && value != ViewLookup.FAILED) {
            hits.note(value != null, hash);
        }
        return value;
    }

    private static byte @Nullable [] find(@Nullable ViewLookup used, byte[] key, long hash, boolean withValue) {
        try {
            return used == null ? ViewLookup.FAILED : used.find(key, hash, withValue);
        } catch (IllegalStateException _) {
            // A node in this JVM has closed.
            return ViewLookup.FAILED;
        }
    }

    public byte[] encode(K key) {
        return ArrayCodec.view(context.codecs().keys(), key);
    }

    /// Decodes what [#find] has returned, which nobody else has.
    public V decode(byte[] value) {
        return ArrayCodec.adopt(context.codecs().values(), value);
    }

    /// Carries out the changes from `from` to before `to` if they only read, and returns whether all are done.
    public boolean tryRead(List<K> keys, List<Change<V>> changes, int from, int to, @Nullable Hits hits) {
        if (viewer.isHopeless() || Change.anyWrites(changes, from, to) || !isReady(to - from)) {
            return false;
        }
        boolean areDone = true;
        try {
            for (int i = from; i < to; i++) {
                areDone &= changes.get(i).isDone() || tryRead(keys.get(i), changes.get(i), hits);
            }
        } catch (RuntimeException _) {
            // The usual path meets a codec's failure too, and knows how to report it for a batch.
            return false;
        }
        return areDone;
    }

    private boolean tryRead(K key, Change<V> change, @Nullable Hits hits) {
        byte[] value = find(change.keyBytes(context.codecs().keys(), key), change.readsValue(), hits);
        if (value == ViewLookup.FAILED) {
            return false;
        }
        Action _ = value == null ? change.absent() : change.presentAs(value);
        change.done();
        return true;
    }

    /// Adds the live entries from a position of a scan to the end of its subtable at most, and returns the next position, or -1.
    public int scan(int position, List<ScannedEntry<K, V>> entries) {
        ViewLookup used = isReady(READS_BEFORE_VIEW / 4) ? lookup : null;
        ViewScan.Part part = scan(used, position);
        if (part == null && used != null) {
            part = scan(replace(used), position);
        }
        if (part == null) {
            return -1;
        }
        MapCodecs<K, V> codecs = context.codecs();
        int before = entries.size();
        for (ViewScan.Found found : part.entries()) {
            if (!mayBePast(found.expiry())) {
                byte[] key = Arrays.copyOfRange(found.head(), KeyValueBlock.HEADER_BYTES, found.head().length);
                Stored<K> stored = new Stored<>(ArrayCodec.decode(codecs.keys(), key, 0, key.length), MemorySegment.ofArray(key));
                entries.add(new ScannedEntry<>(stored, codecs.values(), MemorySegment.ofArray(found.value()),
                        context.expiry().lifeNanos(found.expiry())));
            } else if (!context.expiry().isPast(found.expiry())) {
                // Only the node can tell.
                entries.subList(before, entries.size()).clear();
                return -1;
            }
        }
        return part.next();
    }

    private static ViewScan.@Nullable Part scan(@Nullable ViewLookup used, int position) {
        try {
            return used == null ? null : ViewScan.read(used, position);
        } catch (IllegalStateException _) {
            return null;
        }
    }
}
