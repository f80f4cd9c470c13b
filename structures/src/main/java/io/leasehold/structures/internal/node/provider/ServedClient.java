package io.leasehold.structures.internal.node.provider;

import com.google.common.collect.ObjectArrays;
import io.leasehold.lease.internal.ledger.Payer;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.Resident;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Serves the handles that one session has opened on one structure. One thread at a time uses it, except for [#tryRead].
final class ServedClient implements Resident.Client {
    /// Further handles work one-sidedly.
    private static final int HANDLES_MAX = 64;

    private final ServedStructure structure;
    private final AtomicLong numbers;
    private final Payer caller;
    private volatile Lanes[] handles = {};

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
            structure.query(request, caller, response);
        } else {
            handle.close();
            handles = Arrays.stream(handles).filter(other -> !other.equals(handle)).toArray(Lanes[]::new);
            response.room(1).put(StructureCalls.DONE);
        }
    }

    @Override
    public boolean tryRead(ByteBuffer request, GrowingBuffer response) {
        int length = request.remaining();
        return structure.readers.isInUse() && length >= StructureCalls.headerBytes(false) && length <= StructureCalls.REQUEST_BYTES_MAX
                && request.get() == StructureCalls.VERSION && request.get() == StructureCalls.QUERY && find(request.getLong()) != null
                && structure.tryRead(request, caller, response);
    }

    private void open(ByteBuffer description, GrowingBuffer response) {
        if (handles.length < HANDLES_MAX && structure.open(description)) {
            Lanes opened = new Lanes(numbers.incrementAndGet(), caller, structure.name());
            handles = ObjectArrays.concat(handles, opened);
            response.room(1 + Long.BYTES).put(StructureCalls.DONE).putLong(opened.handle);
        } else {
            response.room(1).put(StructureCalls.DECLINED);
        }
    }

    private @Nullable Lanes find(long number) {
        for (Lanes handle : handles) {
            if (handle.handle == number) {
                return handle;
            }
        }
        return null;
    }

    @Override
    public boolean isIdle() {
        return handles.length == 0;
    }

    @Override
    public void close() {
        Arrays.stream(handles).forEach(Lanes::close);
        handles = new Lanes[0];
    }
}
