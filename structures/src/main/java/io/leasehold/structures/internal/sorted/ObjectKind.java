package io.leasehold.structures.internal.sorted;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.type.Description;
import io.leasehold.structures.internal.type.StructureType;
import java.util.Optional;

/// A kind of structure that the catalogue and a dump take for an object, because 0.2.0 can read neither with a further [Spec.Kind].
///
/// @param typeName that of its [LibraryType]
public record ObjectKind(String name, String typeName) implements StructureType {
    public static final ObjectKind PRIORITY_QUEUE = new ObjectKind("priority-queue", "leasehold/priority-queue/1");
    public static final ObjectKind GRAPH = new ObjectKind("graph", "leasehold/graph/1");
    public static final ObjectKind ARENA = new ObjectKind("replicated-arena", "leasehold/arena/1");

    /// Describes one that has [KeyedOperation]s.
    public Description withKeys(String structure, Codec<?> keys) {
        return Description.of(this, structure, typeName, Spec.KEYED_OPERATIONS, keys.name());
    }

    @Override
    public Optional<Spec.Kind> replicatedAs() {
        return Optional.of(Spec.Kind.OBJECT);
    }

    @Override
    public Optional<Description> recognise(Spec spec) {
        return StructureType.super.recognise(spec).filter(found -> found.codecs().getFirst().equals(typeName));
    }
}
