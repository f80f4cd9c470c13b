package io.leasehold.structures;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.structures.StructureInfo.Kind;
import io.leasehold.structures.StructureInfo.Shape;
import io.leasehold.structures.internal.map.layout.MapRoot;
import io.leasehold.structures.internal.queue.layout.QueueShape;
import io.leasehold.structures.internal.replicated.ClusterClient;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.replicated.protocol.Structure;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Finds out what the names of a node or a cluster stand for. It only reads.
final class Inventory {
    private static final Duration TIMEOUT = MapOptions.defaults().timeout();
    private static final Pattern INTERNAL = Pattern.compile("leasehold/.*|catalogue/(heap|named memory)/.*", Pattern.DOTALL);
    /// How a cluster names its things at each node.
    private static final Pattern PART = Pattern.compile(".+@[0-9a-f]{9,14}", Pattern.DOTALL);

    private final Session session;

    Inventory(Session session) {
        this.session = session;
    }

    List<StructureInfo> list() {
        List<StructureInfo> all = new ArrayList<>(session.isDurable() ? replicated() : List.of());
        for (NameEntry entry : connected(Session::names)) {
            if (!INTERNAL.matcher(entry.name()).matches()) {
                // It may have been destroyed since.
                (entry.kind() == AccessPolicy.Kind.HEAP ? heap(entry.name(), entry.bytes()) : memory(entry.name())).ifPresent(all::add);
            }
        }
        all.sort(Comparator.comparing(StructureInfo::name).thenComparing(StructureInfo::kind));
        return List.copyOf(all);
    }

    Optional<StructureInfo> describe(String name) {
        Optional<StructureInfo> replicated = Optional.empty();
        if (session.isDurable() && Spec.isName(name)) {
            ClusterClient client = ClusterClient.of(session, TIMEOUT);
            replicated = client.onCatalogue(new Operation.Find(name), client.begin("looking '" + name + "' up")).structure()
                    .map(Inventory::of);
        }
        return replicated.or(() -> heap(name, 0)).or(() -> memory(name)).or(() -> memory(RemoteLock.PREFIX + name));
    }

    private <T> T connected(Function<Session, T> step) {
        return StructureKind.reconnecting(session, "the names", TIMEOUT, true, step);
    }

    private List<StructureInfo> replicated() {
        ClusterClient client = ClusterClient.of(session, TIMEOUT);
        String what = "listing the structures";
        // The pages do not go through the log. This entry does, so the leader has all names that exist now.
        client.onCatalogue(new Operation.Find(""), client.begin(what));
        List<StructureInfo> all = new ArrayList<>();
        while (true) {
            Request.Body next = new Request.Names(all.isEmpty() ? "" : all.getLast().name());
            Answer answer = client.ask(Place.CATALOGUE.group(), next, client.begin(what)).response().answer();
            List<Structure> page = Decoder.read(ClusterClient.expect(answer, Answer.Data.class, client.begin(what)).bytes(),
                    in -> in.list(Structure::decode));
            if (page.isEmpty()) {
                return all;
            }
            page.forEach(structure -> all.add(of(structure)));
        }
    }

    private static StructureInfo of(Structure structure) {
        Spec spec = structure.spec();
        Kind kind = switch (spec.kind()) {
            case MAP -> Kind.MAP;
            case QUEUE -> Kind.QUEUE;
            case COUNTER -> Kind.COUNTER;
            case MEMORY -> Kind.MEMORY;
            case OBJECT -> Kind.OBJECT;
            case SORTED_MAP -> Kind.SORTED_MAP;
        };
        Shape shape = new Shape(spec.codecs(), kind == Kind.COUNTER ? 0 : spec.capacity(),
                Duration.of(spec.visibilityMicros(), ChronoUnit.MICROS));
        return new StructureInfo(spec.name(), kind, shape, structure.replicas(), structure.places().size(), 0);
    }

    private Optional<StructureInfo> memory(String name) {
        return connected(now -> {
            try {
                long length = now.open(name).lengthBytes();
                return Optional.of(name.startsWith(RemoteLock.PREFIX) && length == RemoteLock.BYTES
                        ? new StructureInfo(name.substring(RemoteLock.PREFIX.length()), Kind.LOCK, Shape.NONE, 0, 1, length)
                        : new StructureInfo(name, Kind.MEMORY, new Shape(List.of(), length, Duration.ZERO), 0, 1, length));
            } catch (NoSuchNameException _) {
                return Optional.empty();
            }
        });
    }

    private Optional<StructureInfo> heap(String name, long bytes) {
        return connected(now -> {
            try {
                RemoteHeap heap = now.openHeap(name);
                MemorySegment root = StructureKind.readRoot(heap, (int) Math.min(heap.rootBytes(), QueueShape.ROOT_BYTES));
                return Optional.of(isPart(name, root, heap.rootBytes()) ? other(name, bytes) : of(name, root, bytes));
            } catch (NoSuchNameException _) {
                return Optional.empty();
            }
        });
    }

    /// A program may choose a name like that of a part, but only a cluster's root has a trailer.
    private boolean isPart(String name, MemorySegment root, long rootBytes) {
        long ownMax = StructureKind.ofFinished(root) == StructureKind.MAP ? MapRoot.bytes(MapRoot.ROOT_DEPTH_MAX) : QueueShape.ROOT_BYTES;
        return !session.isOfCluster() && rootBytes > ownMax && PART.matcher(name).matches();
    }

    private static StructureInfo of(String name, MemorySegment root, long bytes) {
        StructureKind kind = StructureKind.ofFinished(root);
        if (kind == StructureKind.COUNTER) {
            return new StructureInfo(name, Kind.COUNTER, Shape.NONE, 0, 1, bytes);
        }
        try {
            if (kind == StructureKind.MAP && root.byteSize() == QueueShape.ROOT_BYTES) {
                return new StructureInfo(name, Kind.MAP, new Shape(MapRoot.codecNames(root), 0, Duration.ZERO), 0, 1, bytes);
            }
            if (kind == StructureKind.QUEUE && root.byteSize() == QueueShape.ROOT_BYTES) {
                QueueShape queue = QueueShape.decode(name, root);
                Duration visibility = Duration.ofNanos(queue.isAcknowledged() ? queue.visibilityNanos() : 0);
                return new StructureInfo(name, Kind.QUEUE, new Shape(List.of(queue.codec()), queue.capacity(), visibility), 0, 1, bytes);
            }
        } catch (IllegalArgumentException _) {
            // One damaged root must not hide the other names.
        }
        return other(name, bytes);
    }

    private static StructureInfo other(String name, long bytes) {
        return new StructureInfo(name, Kind.OTHER, Shape.NONE, 0, 1, bytes);
    }
}
