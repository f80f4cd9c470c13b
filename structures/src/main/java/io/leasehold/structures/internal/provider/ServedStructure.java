package io.leasehold.structures.internal.provider;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.Resident;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.handle.Service;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.inventory.StructureTypes;
import io.leasehold.structures.internal.type.HeapType;
import java.lang.System.Logger.Level;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The structure in one heap. Its first client opens the [Service], and all others share that. One thread at a time uses it.
final class ServedStructure implements Resident {
    private static final System.Logger LOG = System.getLogger(ServedStructure.class.getName());

    private final ResidentMemory memory;
    private final Function<ServedStructure, Client> clients;
    private @Nullable Service service;
    private @Nullable ByteBuffer description;

    ServedStructure(ResidentMemory memory, Function<ServedStructure, Client> clients) {
        this.memory = memory;
        this.clients = clients;
    }

    @Override
    public Client admit() {
        return clients.apply(this);
    }

    @Override
    public boolean isStateful() {
        return service != null && service.isStateful();
    }

    @Override
    public void close() {
        if (service != null) {
            service.close();
        }
    }

    /// Returns whether the structure is as described.
    boolean open(ByteBuffer described) {
        if (service != null) {
            return described.equals(description);
        }
        ByteBuffer copy = ByteBuffer.allocate(described.remaining()).put(described.duplicate()).flip();
        try {
            byte code = described.get();
            service = StructureTypes.ALL.stream().filter(HeapType.class::isInstance)
                    .flatMap(type -> ((HeapType) type).serve(code, described, memory).stream()).findFirst()
                    .orElseThrow(() -> new Declined("the description is of no kind of structure"));
            // A client could append anything, and so keep the others from matching it.
            description = copy.limit(copy.limit() - described.remaining());
            return true;
        } catch (Declined | IllegalArgumentException | BufferUnderflowException e) {
            LOG.log(Level.DEBUG, "the node did not open structure ''{0}'': {1}", memory.name(), e);
            return false;
        }
    }

    /// Runs the operations of a client that has opened the structure, and appends the status and the results.
    void serve(ByteBuffer operations, boolean mayWrite, GrowingBuffer response) {
        int start = response.bytes().position();
        response.room(1).put(StructureCalls.DONE);
        try {
            Objects.requireNonNull(service).serve(operations, mayWrite, response);
        } catch (Declined | BufferUnderflowException e) {
            LOG.log(Level.DEBUG, "the node declined a call on ''{0}'': {1}", memory.name(), e);
            response.bytes().position(start).put(StructureCalls.DECLINED);
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.log(Level.DEBUG, "a call on a structure failed", e);
            response.bytes().position(start).put(mayWrite ? StructureCalls.IN_DOUBT : StructureCalls.DECLINED);
            if (mayWrite) {
                memory.noteLeak();
            }
        }
    }
}
