package io.leasehold.replication.state;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.replicated.protocol.Structure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The contents of group 0: members, groups and names. Only the applier changes it, and other threads may use the public methods.
public final class Catalogue extends Contents {
    private static final int NAMES_MAX = 1 << 16;
    private static final int PARTITIONS_MAX = 64;

    private final NavigableMap<String, Structure> byName = new ConcurrentSkipListMap<>();
    private final Map<Place, Spec> byPlace = new ConcurrentHashMap<>();
    private final Assignment assignment = new Assignment();
    private volatile Layout layout = Layout.UNFOUNDED;
    private volatile int groupsMade;

    public Layout layout() {
        return layout;
    }

    /// The structure in a place; `null` if it is destroyed, or this replica has not heard of it yet.
    public @Nullable Spec specAt(Place place) {
        return byPlace.get(place);
    }

    /// The structures whose names come after `name`, in order.
    public Stream<Structure> after(String name) {
        return byName.tailMap(name, false).values().stream();
    }

    /// Whether a place was given to a structure that is destroyed now.
    public boolean isDestroyed(Place place) {
        return (isDisbanded(place.group()) || layout.group(place.group()).filter(group -> place.slot() < group.slots()).isPresent())
                && !byPlace.containsKey(place);
    }

    /// Whether a group existed, and does not any more.
    public boolean isDisbanded(int group) {
        return group > 0 && group <= groupsMade && layout.group(group).isEmpty();
    }

    @Override
    Answer execute(int slot, Operation operation, Moment now) {
        try {
            Structure concerned = operation instanceof Operation.OnCatalogue known ? execute(known) : null;
            if (!operation.isQuery()) {
                assignment.settle(byPlace.keySet().stream().map(Place::group).collect(Collectors.toSet()));
                publish();
            }
            return new Answer.Listing(layout, Optional.ofNullable(concerned));
        } catch (IllegalArgumentException e) {
            // Each operation makes all its checks before its first change.
            return new Answer.Invalid(String.valueOf(e.getMessage()));
        }
    }

    /// Other threads read `groupsMade`, the layout and the places in that order, so they are written in the other.
    private void publish() {
        layout = assignment.layout();
        groupsMade = assignment.groupsMade();
    }

    private @Nullable Structure execute(Operation.OnCatalogue operation) {
        switch (operation) {
            case Operation.Find(String name) -> {
                return byName.get(name);
            }
            case Operation.Create create -> {
                Structure existing = byName.get(create.spec().name());
                return existing != null ? existing : create(create);
            }
            case Operation.Destroy(Spec.Kind kind, String name) -> {
                return destroy(kind, name);
            }
            case Operation.Found(long cluster, List<Layout.Member> members) -> assignment.found(cluster, members);
            case Operation.Join(int node, long directory, String address) -> assignment.join(node, directory, address);
            case Operation.AddMember(int node, String address) -> assignment.add(node, address);
            case Operation.RemoveMember(int node) -> assignment.remove(node);
            case Operation.Moved(int group, List<Integer> nodes) -> assignment.moved(group, nodes);
        }
        return null;
    }

    private Structure create(Operation.Create create) {
        Preconditions.checkArgument(byName.size() < NAMES_MAX, "the cluster has %s replicated structures already", NAMES_MAX);
        Preconditions.checkArgument(create.partitions() >= 1 && create.partitions() <= PARTITIONS_MAX, "partitions is out of range");
        assignment.checkPlaceable(create.spec().name(), create.replicas(), create.nodes());
        List<Place> places = new ArrayList<>();
        Map<Integer, Long> load = byPlace.keySet().stream().collect(Collectors.groupingBy(Place::group, Collectors.counting()));
        for (int i = 0; i < create.partitions(); i++) {
            places.add(assignment.place(create.replicas(), create.nodes(), load));
            load.merge(places.getLast().group(), 1L, Long::sum);
        }
        return add(new Structure(create.spec(), create.replicas(), List.copyOf(places)));
    }

    private Structure add(Structure structure) {
        byName.put(structure.spec().name(), structure);
        structure.places().forEach(place -> byPlace.put(place, structure.spec()));
        return structure;
    }

    private @Nullable Structure destroy(Spec.Kind kind, String name) {
        Structure structure = byName.get(name);
        if (structure != null) {
            Preconditions.checkArgument(structure.spec().kind() == kind, "'%s' is %s, not %s; nothing was destroyed", name,
                    structure.spec().kind().withArticle(), kind.withArticle());
            byName.remove(name);
            structure.places().forEach(byPlace::remove);
        }
        return structure;
    }

    @Override
    Image capture() {
        Encoder out = new Encoder().i32(groupsMade);
        layout.encode(out);
        return Image.of(List.of(out.list(byName.values(), (each, structure) -> structure.encode(each)).toBytes()));
    }

    @Override
    void load(Supplier<byte[]> records) {
        Decoder.read(records.get(), in -> {
            assignment.restore(in.i32(), Layout.decode(in));
            return in.list(Structure::decode);
        }).forEach(this::add);
        publish();
    }
}
