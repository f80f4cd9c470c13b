package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.client.type.Description;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.client.type.StructureType;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Opens, recognises and destroys arenas. An arena is named memory that has the length of a header, and parts.
public record ArenaType(String name) implements StructureType {
    public static final ArenaType TYPE = new ArenaType("arena");

    @Override
    public Optional<Description> recognise(Session session, NamedMemory memory, Supplier<List<String>> namesAtNodes) {
        List<String> parts = memory.lengthBytes() != Ownership.HEADER_BYTES ? List.of()
                : namesAtNodes.get().stream().filter(part -> NamedStore.isPart(part, memory.name(), session)).sorted().toList();
        return parts.isEmpty() ? Optional.empty()
                : Optional.of(new Description(this, memory.name(), List.of(), memory.lengthBytes(), Duration.ZERO, parts));
    }

    @Override
    public void destroy(Opener opener, String arena) {
        ArenaSessions nodes = nodesOf(opener);
        destroy(opener, nodes, arena, () -> nodes.retry(() -> nodes.all().open(arena)));
    }

    /// Destroys an arena whose header the caller has just looked up.
    public static void destroyAt(Opener opener, NamedMemory header) {
        destroy(opener, nodesOf(opener), header.name(), () -> header);
    }

    private static void destroy(Opener opener, ArenaSessions nodes, String arena, Supplier<NamedMemory> header) {
        try {
            NamedStore.destroy(nodes, arena, header.get(), opener.pacing().random());
        } catch (NoSuchNameException e) {
            if (!freeOrphanedParts(opener, arena)) {
                throw e;
            }
        }
    }

    /// Frees the parts of an arena whose header is gone, and returns whether there were any.
    public static boolean freeOrphanedParts(Opener opener, String arena) {
        return OrphanedParts.free(nodesOf(opener), arena);
    }

    private static ArenaSessions nodesOf(Opener opener) {
        return new ArenaSessions(opener.session(), TimeLimit.DEFAULT, opener.pacing());
    }
}
