package io.leasehold.structures.internal.client.map.partitioned;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.HeapSeal;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.structures.internal.format.map.CacheSettings;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.MapTraits;
import io.leasehold.structures.internal.retry.RetryBudget;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps what one client knows of where a map's partitions are. Thread-safe.
///
/// The registrars and the nodes with partitions each have a copy of the table. A cell changes first in the copy at the node that it leads
/// to, and the other copies are hints. A stale cell does no harm, because its heap is gone.
public final class PartitionTable {
    private static final System.Logger LOG = System.getLogger(PartitionTable.class.getName());

    private final Session session;
    private final String name;
    private final String local;
    private final TableImage image;
    private final AtomicLongArray words;
    private final AtomicReference<MapTraits> traits;
    /// The heaps of partitions that the lookup of the map has seen, and that are not open yet.
    private final Map<Cell, RemoteHeap> seen = new ConcurrentHashMap<>();

    /// @param heap the root or a copy, from which `image` was read
    public PartitionTable(Session session, String name, RemoteHeap heap, TableImage image) {
        this.session = session;
        this.name = name;
        local = localName(heap);
        this.image = image;
        words = new AtomicLongArray(image.count());
        traits = new AtomicReference<>(image.model().traits());
        learn(image);
        Map<Integer, TableImage> copies = new HashMap<>();
        TableImage.seenCopies(heap).forEach(copy -> TableImage.seen(copy).ifPresent(found -> copies.put(copy.root().node(), found)));
        copies.values().forEach(this::learn);
        Map<String, RemoteHeap> pieces = new HashMap<>();
        TableImage.seenPieces(heap).forEach(piece -> pieces.put(piece.name(), piece));
        for (Cell cell : cells()) {
            TableImage copy = copies.get(cell.node());
            RemoteHeap piece = pieces.get(cell.heap(local));
            // A cell that its own node has needs no confirmation.
            if (piece != null && copy != null && copy.cell(cell.index()).equals(cell)) {
                seen.put(cell, piece);
            }
        }
    }

    /// Returns once the heap of a partition that the lookup of the map has seen, and else `null`.
    @Nullable RemoteHeap takeSeen(int index) {
        return seen.remove(cell(index));
    }

    /// Whether that lookup has found all partitions served by the engines of their nodes.
    boolean isAllServed() {
        return cells().stream().map(seen::get).map(heap -> heap == null ? null : heap.sighting())
                .allMatch(sighting -> sighting != null && sighting.isServed());
    }

    /// What the map is called at its nodes, by its root or a copy.
    public static String localName(RemoteHeap heap) {
        return ReservedNames.ownerOf(heap.name()).orElse(heap.name());
    }

    public String name() {
        return name;
    }

    public String local() {
        return local;
    }

    public TableImage image() {
        return image;
    }

    /// The latest that it has seen, of the whole map.
    public MapTraits traits() {
        return Objects.requireNonNull(traits.get());
    }

    public MapTraits partitionTraits() {
        return traits().dividedBy(image.count());
    }

    /// Applies the stated settings of a cache to the root, and to the copies of the table whose nodes respond. Concurrent clients begin at
    /// the same copy, so that copy decides which of them has to start over.
    public void revise(CacheSettings stated, RetryBudget budget) {
        boolean hasChanged = false;
        while (!stated.applyTo(traits()).equals(traits())) {
            if (hasChanged) {
                budget.lostRace();
            }
            traits.accumulateAndGet(offerToFirstCopy(stated.applyTo(traits())), MapTraits::orLater);
            hasChanged = true;
        }
        if (hasChanged) {
            tryEach(keepers(), node -> TableImage.offer(at(node).openHeap(copyName()), traits()));
        }
        try {
            RemoteHeap root = traits().revision() == image.model().traits().revision() ? null
                    : session.successor(Duration.ZERO).openHeap(name);
            if (root != null && localName(root).equals(local)) {
                MapTraits _ = TableImage.offer(root, traits());
            }
        } catch (NodeUnavailableException | OutcomeUnknownException e) {
            LOG.log(System.Logger.Level.DEBUG, "the next opener that states settings of '" + name + "' brings its root up to date", e);
        }
    }

    private MapTraits offerToFirstCopy(MapTraits next) {
        LeaseException failure = null;
        for (int node : keepers().stream().sorted().filter(session.roster()::seemsWell).toList()) {
            try {
                writeTo(node);
                return TableImage.offer(at(node).openHeap(copyName()), next);
            } catch (NodeUnavailableException | OutcomeUnknownException e) {
                failure = e;
            }
        }
        throw failure != null ? failure : NodeUnavailableException.of("no node of cache '" + name + "' responds", null);
    }

    public Session session() {
        return session;
    }

    /// The session that is open at a node now.
    public Session at(int node) {
        return session.successor(Duration.ZERO).on(node);
    }

    public Cell cell(int index) {
        return new Cell(index, words.get(index));
    }

    public List<Cell> cells() {
        return IntStream.range(0, words.length()).mapToObj(this::cell).toList();
    }

    private void learn(TableImage other) {
        IntStream.range(0, words.length()).forEach(index -> learn(other.cell(index)));
        if (other.isPartitioned()) {
            traits.accumulateAndGet(other.model().traits(), MapTraits::orLater);
        }
    }

    private void learn(Cell cell) {
        words.accumulateAndGet(cell.index(), cell.word(), Math::max);
    }

    private String copyName() {
        return ReservedNames.piece(local, 0);
    }

    /// Learns from the copy at a node, if that has one.
    public void readFrom(int node) {
        try {
            learn(TableImage.read(at(node).openHeap(copyName())));
        } catch (NoSuchNameException _) {
            // The node has restarted, or the map is being destroyed.
        }
    }

    /// Learns from the registrars and from the partitions' nodes, as far as they respond.
    public void refresh() {
        session.roster().refresh();
        Set<Integer> asked = new HashSet<>();
        while (!asked.containsAll(keepers())) {
            tryEach(keepers().stream().filter(asked::add).toList(), this::readFrom);
        }
    }

    /// Brings all copies up to date, as far as their nodes respond and allow it.
    public void publish() {
        tryEach(keepers(), this::writeTo);
    }

    private List<Integer> keepers() {
        return keepers(session, cells());
    }

    /// The nodes that have copies of a table with these cells.
    static List<Integer> keepers(Session session, List<Cell> cells) {
        return Stream.concat(cells.stream().map(Cell::node), session.roster().registrars().stream()).distinct()
                .filter(session.nodes()::contains).toList();
    }

    private void tryEach(List<Integer> nodes, IntConsumer step) {
        for (int node : nodes) {
            try {
                if (session.roster().seemsWell(node)) {
                    step.accept(node);
                }
            } catch (LeaseException e) {
                LOG.log(System.Logger.Level.DEBUG, "the table of map '" + name + "' does without node " + node, e);
            }
        }
    }

    /// Gives a node a copy that has all that this client knows.
    public void writeTo(int node) {
        RemoteHeap copy = at(node).openHeap(copyName(), TableImage.BYTES);
        image.with(traits()).writeCopy(copy, TableImage.read(copy), cells());
    }

    /// Records the cell in the table's copy at the partition's new node, before this client writes there. The previous node may die before
    /// the mover has recorded the cell.
    public void confirm(Cell cell) {
        if (!cell.equals(image.cell(cell.index()))) {
            try {
                RemoteHeap copy = at(cell.node()).openHeap(copyName());
                image.with(traits()).writeCopy(copy, TableImage.read(copy), cells());
            } catch (AccessDeniedException _) {
                // A client that may not write has nothing to lose.
            }
        }
    }

    /// Whether a node's policy lets this client change the map. If it does, only a seal can have refused a write.
    public boolean mayWrite(int node) {
        try (TableLease _ = TableImage.lease(at(node).openHeap(copyName()), AccessRight.ATOMIC)) {
            return true;
        } catch (LeaseException e) {
            return !(e instanceof AccessDeniedException);
        }
    }

    /// Throws [NoSuchNameException] unless the name still means this map. A registrar that has restarted learns the name again.
    public void requireExists() {
        NoSuchNameException cause = null;
        try {
            if (session.successor(Duration.ZERO).register(AccessPolicy.Kind.HEAP, name).equals(local)) {
                return;
            }
        } catch (NoSuchNameException e) {
            cause = e;
        }
        throw NoSuchNameException.of("map '" + name + "' was destroyed, or lost with the cluster's names: open it again", cause);
    }

    /// Makes the empty heap of a cell that no table has yet.
    public RemoteHeap create(Cell cell) {
        writeTo(cell.node());
        return at(cell.node()).openHeap(cell.heap(local), MapRoot.bytes(image.model().rootDepth()));
    }

    /// Replaces a sealed partition with its copy.
    public void forward(HeapSeal seal, Cell from, Cell to) {
        seal.forward(copyName(), TableImage.offsetOf(from), from.word(), to.word());
        learn(to);
        publish();
    }

    /// Replaces a partition that is lost, and returns false if another client was faster. Rivals must choose the same node.
    public boolean replace(Cell lost, Cell empty) {
        try (TableLease lease = TableImage.lease(at(empty.node()).openHeap(copyName()), AccessRight.ATOMIC)) {
            long before = lease.compareAndSwap(TableImage.offsetOf(lost), lost.word(), empty.word());
            learn(before == lost.word() ? empty : new Cell(lost.index(), before));
            publish();
            return before == lost.word();
        }
    }

    /// Destroys a partition's heap to which no cell leads. If that fails, the next `rebalance` does it.
    public static void discard(RemoteHeap stray, RandomGenerator random) {
        try (HeapSeal seal = stray.seal(random.nextLong())) {
            seal.discard();
        } catch (LeaseException e) {
            LOG.log(System.Logger.Level.DEBUG, "'" + stray.name() + "' stays for now", e);
        }
    }
}
