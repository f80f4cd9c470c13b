package io.leasehold.structures.internal.client.map.partitioned;

import com.google.common.base.Preconditions;
import com.google.common.primitives.Ints;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.internal.names.HeapSighting;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.names.RootWord;
import io.leasehold.structures.internal.client.handle.RootCalls;
import io.leasehold.structures.internal.client.type.HandleSettings;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.MapTraits;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Holds the root of a map in format 5, or a copy of it, as it was read. Immutable.
///
/// ```
///   0 | the header of a MapRoot, which all partitions share
///  32 | the number of partitions
///  40 | 1 once the copies and the partitions' own roots have been written
/// 256 | a Cell for each partition
/// ```
/// The root keeps the first cells for good. Later ones are in the copies, where they change only by compare-and-swap.
public final class TableImage {
    static final int BYTES = MapRoot.HEADER_BYTES + HandleSettings.PARTITIONS_MAX * Long.BYTES;
    private static final int COUNT_WORD = 4;
    private static final int COMPLETE_WORD = 5;
    private static final int CELLS_WORD = MapRoot.HEADER_BYTES / Long.BYTES;
    private static final Duration TERM = Duration.ofSeconds(5);
    private static final Duration WRITE_TERM = Duration.ofSeconds(2);

    private final long[] words;

    private TableImage(long[] words) {
        this.words = words;
    }

    static TableImage of(MemorySegment header, List<Cell> cells) {
        long[] words = Arrays.copyOf(header.toArray(ValueLayout.JAVA_LONG), BYTES / Long.BYTES);
        words[0] = MapRoot.PARTITIONED_MAGIC;
        words[COUNT_WORD] = cells.size();
        cells.forEach(cell -> words[CELLS_WORD + cell.index()] = cell.word());
        return new TableImage(words);
    }

    TableImage with(MapTraits traits) {
        TableImage changed = new TableImage(words.clone());
        traits.write(changed.bytes());
        return changed;
    }

    TableImage completed() {
        TableImage changed = new TableImage(words.clone());
        changed.words[COMPLETE_WORD] = 1;
        return changed;
    }

    List<RootWord> words() {
        return RootWord.allOf(words);
    }

    /// The finished root or copy that the lookup of its heap has brought along.
    public static Optional<TableImage> seen(RemoteHeap heap) {
        return Optional.ofNullable(RootCalls.seenRoot(heap))
                .map(root -> new TableImage(Arrays.copyOf(root.toArray(ValueLayout.JAVA_LONG), BYTES / Long.BYTES)).checked());
    }

    /// The copies that the lookup of a root has seen.
    static Stream<RemoteHeap> seenCopies(RemoteHeap root) {
        return seenPieces(root).filter(piece -> ReservedNames.idOf(piece.name()) == 0);
    }

    static Stream<RemoteHeap> seenPieces(RemoteHeap root) {
        HeapSighting<RemoteHeap> seen = root.sighting();
        return seen == null ? Stream.empty() : seen.pieces().stream();
    }

    /// The root of a map that its lookup has seen, unless a copy had other traits.
    public static @Nullable MemorySegment latestSeen(RemoteHeap root) {
        MemorySegment seen = RootCalls.seenRoot(root);
        return seen == null || seenCopies(root).map(RootCalls::seenRoot)
                .anyMatch(copy -> copy != null && !MapTraits.read(copy).equals(MapTraits.read(seen))) ? null : seen;
    }

    /// Gives a root or a finished copy these traits, unless its own are as late, and returns those that it has then.
    static MapTraits offer(RemoteHeap heap, MapTraits traits) {
        LeaseRequest request = LeaseRequest.write(heap.root(), BYTES, WRITE_TERM).withPatience(TERM).autoExtended();
        try (TableLease lease = new TableLease(heap.acquireUntimed(List.of(request)).getFirst())) {
            TableImage found = read(lease);
            if (found.isPartitioned() && found.model().traits().revision() >= traits.revision()) {
                return found.model().traits();
            }
            if (found.isPartitioned()) {
                traits.forEachWord((offset, word) -> lease.write(offset, MemorySegment.ofArray(new long[] {word})));
            }
            return traits;
        }
    }

    public static TableImage read(RemoteHeap heap) {
        try (TableLease lease = lease(heap, AccessRight.READ)) {
            return read(lease);
        }
    }

    /// The first word comes first, since a creator writes that last.
    static TableImage read(TableLease root) {
        TableImage image = new TableImage(new long[BYTES / Long.BYTES]);
        root.read(0, image.bytes().asSlice(0, Math.min(Long.BYTES, root.lengthBytes())));
        if (image.isPartitioned()) {
            root.read(0, image.bytes());
        }
        return image.checked();
    }

    private TableImage checked() {
        Preconditions.checkArgument(count() >= 1 && count() <= HandleSettings.PARTITIONS_MAX,
                "the map's root is damaged: it has %s partitions", count());
        return this;
    }

    static TableLease lease(RemoteHeap heap, AccessRight right) {
        return new TableLease(heap.leaseChunk(heap.root(), Set.of(right), TERM, TERM));
    }

    private MemorySegment bytes() {
        return MemorySegment.ofArray(words);
    }

    public boolean isBlank() {
        return words[0] == 0;
    }

    public boolean isPartitioned() {
        return words[0] == MapRoot.PARTITIONED_MAGIC;
    }

    public boolean isComplete() {
        return words[COMPLETE_WORD] != 0;
    }

    public int count() {
        return isPartitioned() ? Ints.saturatedCast(words[COUNT_WORD]) : 1;
    }

    public List<String> codecs() {
        return MapRoot.codecNames(bytes());
    }

    /// The seed and shape of each partition, and the traits of the whole.
    public MapRoot model() {
        long[] plain = words.clone();
        plain[0] = MapRoot.MANAGED_MAGIC;
        return MapRoot.decode(0, MemorySegment.ofArray(plain), codecs().getFirst(), codecs().getLast());
    }

    /// The nodes that have its partitions.
    public List<Integer> nodes() {
        return IntStream.range(0, count()).mapToObj(index -> cell(index).node()).distinct().toList();
    }

    Cell cell(int index) {
        return new Cell(index, words[CELLS_WORD + index]);
    }

    static long offsetOf(Cell cell) {
        return (long) (CELLS_WORD + cell.index()) * Long.BYTES;
    }

    void writeRoot(TableLease exclusive) {
        exclusive.write(Long.BYTES, bytes().asSlice(Long.BYTES));
        exclusive.write(0, bytes().asSlice(0, Long.BYTES));
    }

    public static void markComplete(RemoteHeap root) {
        try (TableLease lease = lease(root, AccessRight.ATOMIC)) {
            lease.compareAndSwap(COMPLETE_WORD * Long.BYTES, 0, 1);
        }
    }

    /// Finishes a copy with this header, and raises its cells to at least `cells`. Any number of clients may do that at once.
    void writeCopy(RemoteHeap copy, TableImage found, List<Cell> cells) {
        List<Cell> later = cells.stream().filter(cell -> cell.word() > found.cell(cell.index()).word()).toList();
        if (later.isEmpty()) {
            return;
        }
        try (TableLease lease = lease(copy, AccessRight.ATOMIC)) {
            for (Cell cell : later) {
                for (long seen = found.cell(cell.index()).word(); seen < cell.word();) {
                    long before = lease.compareAndSwap(offsetOf(cell), seen, cell.word());
                    seen = before == seen ? cell.word() : before;
                }
            }
            for (int word = CELLS_WORD - 1; word >= 0 && found.isBlank(); word--) {
                if (words[word] != 0) {
                    lease.compareAndSwap((long) word * Long.BYTES, 0, words[word]);
                }
            }
        }
    }
}
