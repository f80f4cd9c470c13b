package io.leasehold.structures.internal.inventory;

import com.google.common.base.Suppliers;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.structures.internal.replicated.protocol.Structure;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.TimeLimit;
import io.leasehold.structures.internal.type.Description;
import io.leasehold.structures.internal.type.Opener;
import io.leasehold.structures.internal.type.Replication;
import io.leasehold.structures.internal.type.StructureType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Finds out what the names of a node or a cluster stand for. It only reads, and serves one call.
public final class Inventory {
    private final Opener opener;
    private final Supplier<List<String>> namesAtNodes = Suppliers.memoize(this::namesAtNodes);

    /// A structure, and where it lies. `StructureInfo` explains the components.
    public record Found(Description description, int replicas, int partitions, long bytes) {
    }

    /// A heap that no kind recognises.
    private record Other(String name) implements StructureType {
        @Override
        public void destroy(Opener opener, String heap) {
            opener.destroying(heap, TimeLimit.DEFAULT, now -> now.destroyHeap(heap));
        }
    }

    public Inventory(Opener opener) {
        this.opener = opener;
    }

    public Stream<Found> list() {
        List<Structure> replicated = opener.replication(TimeLimit.DEFAULT).map(Replication::list).orElse(List.of());
        return Stream.concat(replicated.stream().map(this::of), look(Session::names).orElseThrow().stream()
                .filter(entry -> !ReservedNames.isInternal(entry.name()))
                .map(entry -> entry.kind() == AccessPolicy.Kind.HEAP ? heap(entry.name(), entry.bytes()) : memory(entry.name()))
                .flatMap(Optional::stream));
    }

    public Optional<Found> describe(String name) {
        return opener.replication(TimeLimit.DEFAULT).flatMap(catalogue -> catalogue.find(name)).map(this::of).or(() -> heap(name, 0))
                .or(() -> memory(name)).or(() -> memory(ReservedNames.LOCK_PREFIX + name));
    }

    /// Returns nothing if the name does not exist, or not any more.
    private <T> Optional<T> look(Function<Session, T> step) {
        try {
            return Optional.of(opener.connected("looking names up", TimeLimit.DEFAULT, Retry.REPEATABLE, step));
        } catch (NoSuchNameException _) {
            return Optional.empty();
        }
    }

    private Found of(Structure structure) {
        return new Found(opener.recognise(structure.spec()), structure.replicas(), structure.places().size(), 0);
    }

    private Optional<Found> memory(String name) {
        return look(now -> now.open(name)).flatMap(memory -> opener.types().stream()
                .flatMap(type -> type.recognise(opener.session(), memory, namesAtNodes).stream()).findFirst()
                .map(description -> new Found(description, 0, 1, memory.lengthBytes())));
    }

    private Optional<Found> heap(String name, long bytes) {
        return look(now -> opener.heaps().recognise(name, now.openHeap(name)))
                .map(description -> new Found(description.orElse(Description.of(new Other("other"), name)), 0, 1, bytes));
    }

    private List<String> namesAtNodes() {
        List<String> names = new ArrayList<>();
        for (int node : opener.session().nodes()) {
            try {
                opener.session().successor(Duration.ZERO).on(node).names().forEach(entry -> names.add(entry.name()));
            } catch (NodeUnavailableException | UnsupportedOperationException _) {
                // Other memory must be described although a node is away, or too old to list its names.
            }
        }
        return names;
    }
}
