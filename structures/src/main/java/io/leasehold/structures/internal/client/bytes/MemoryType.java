package io.leasehold.structures.internal.client.bytes;

import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.client.type.Description;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.client.type.StructureType;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Recognises replicated memory, and all named memory that no other kind claims.
public record MemoryType(String name) implements StructureType {
    public static final MemoryType TYPE = new MemoryType("memory");

    @Override
    public Optional<Description> recognise(Session session, NamedMemory memory, Supplier<List<String>> namesAtNodes) {
        return Optional.of(Description.of(this, memory.name()).withCapacity(memory.lengthBytes()));
    }

    @Override
    public void destroy(Opener opener, String memory) {
        opener.destroying(memory, TimeLimit.DEFAULT, now -> now.freeNamed(memory));
    }
}
