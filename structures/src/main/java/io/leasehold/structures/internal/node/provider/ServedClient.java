package io.leasehold.structures.internal.node.provider;

import io.leasehold.lease.internal.ledger.Payer;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.Resident;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Serves the handles that one session has opened on one structure. One thread at a time uses it.
final class ServedClient implements Resident.Client {
    /// Further handles work one-sidedly.
    private static final int HANDLES_MAX = 64;

    private final ServedStructure structure;
    private final AtomicLong numbers;
    private final Payer caller;
    private final List<Lanes> handles = new ArrayList<>();

    ServedClient(ServedStructure structure, AtomicLong numbers, Payer caller) {
        this.structure = structure;
        this.numbers = numbers;
        this.caller = caller;
    }

    @Override
    public void serve(ByteBuffer request, boolean mayWrite, GrowingBuffer response) {
        int length = request.remaining();
        boolean isWellFormed = length >= 2 && length <= StructureCalls.REQUEST_BYTES_MAX && request.get() == StructureCalls.VERSION;
        byte type = isWellFormed ? request.get() : 0;
        if (type == StructureCalls.OPEN) {
            open(request, response);
            return;
        }
        if (type < StructureCalls.CLOSE || type > StructureCalls.UPDATE
                || length < StructureCalls.headerBytes(type == StructureCalls.UPDATE)) {
            response.room(1).put(StructureCalls.DECLINED);
            return;
        }
        Lanes handle = find(request.getLong());
        if (handle == null) {
            response.room(1).put(StructureCalls.NO_HANDLE);
        } else if (type == StructureCalls.UPDATE) {
            handle.once(request, mayWrite, structure, response);
        } else if (type == StructureCalls.QUERY) {
            structure.serve(request, false, caller, response);
        } else {
            handle.close();
            handles.remove(handle);
            response.room(1).put(StructureCalls.DONE);
        }
    }

    private void open(ByteBuffer description, GrowingBuffer response) {
        if (handles.size() < HANDLES_MAX && structure.open(description)) {
            handles.add(new Lanes(numbers.incrementAndGet(), caller, structure.name()));
            response.room(1 + Long.BYTES).put(StructureCalls.DONE).putLong(handles.getLast().handle);
        } else {
            response.room(1).put(StructureCalls.DECLINED);
        }
    }

    private @Nullable Lanes find(long number) {
        for (int i = 0; i < handles.size(); i++) {
            if (handles.get(i).handle == number) {
                return handles.get(i);
            }
        }
        return null;
    }

    @Override
    public boolean isIdle() {
        return handles.isEmpty();
    }

    @Override
    public void close() {
        handles.forEach(Lanes::close);
        handles.clear();
    }
}
