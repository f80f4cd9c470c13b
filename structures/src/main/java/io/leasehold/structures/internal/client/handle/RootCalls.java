package io.leasehold.structures.internal.client.handle;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.internal.client.memory.LeasedMemory;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.memory.LittleEndian;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Has a complete node read or create the root of a structure, so that a handle that calls needs no lease for that. Thread-safe.
///
/// Its methods return `null` if the attachment does not call, or if the node has declined. The caller then goes on one-sidedly. So it does
/// after a failed call that opens or upgrades, since that can be repeated.
public final class RootCalls {
    private static final System.Logger LOG = System.getLogger(RootCalls.class.getName());
    static final RootCalls NONE = new RootCalls(null, null);

    private final @Nullable LeasedMemory memory;
    private final @Nullable ResidentCaller caller;

    private RootCalls(@Nullable LeasedMemory memory, @Nullable ResidentCaller caller) {
        this.memory = memory;
        this.caller = caller;
    }

    public static RootCalls of(Memory memory, AccessPath path) {
        ResidentCaller caller = path == AccessPath.ONE_SIDED ? null : CallLink.callerOf(memory);
        return caller != null && caller.runsAllOperations() && CallLink.isChosen(path, caller)
                ? new RootCalls((LeasedMemory) memory, caller) : NONE;
    }

    /// The first [StructureCalls#ROOT_BYTES_MAX] of a finished root.
    public @Nullable MemorySegment read() {
        return finished(call(new byte[0]));
    }

    /// As [#read], but the node first creates a missing structure by the `creation` of [StructureCalls], unless that is `null`.
    public @Nullable MemorySegment open(Supplier<byte @Nullable []> creation) {
        MemorySegment root = tryCall(new byte[0]);
        byte[] image = root != null && finished(root) == null ? creation.get() : null;
        return finished(image == null ? root : tryCall(image));
    }

    /// Returns whether the map is now of a later format than that of 0.1.0.
    public boolean tryUpgradeMap() {
        MemorySegment root = tryCall(new byte[] {StructureCalls.UPGRADE_MAP});
        return root != null && root.get(LittleEndian.LONG, 0) != MapRoot.MAGIC;
    }

    private static @Nullable MemorySegment finished(@Nullable MemorySegment root) {
        return root == null || root.get(LittleEndian.LONG, 0) == 0 ? null : root;
    }

    private @Nullable MemorySegment tryCall(byte[] creation) {
        try {
            return call(creation);
        } catch (LeaseException e) {
            LOG.log(System.Logger.Level.DEBUG, "the node has not served a root", e);
            return null;
        }
    }

    private @Nullable MemorySegment call(byte[] creation) {
        ByteBuffer response = memory == null || caller == null ? null : send(memory, caller, creation);
        if (response == null || !CallRoute.isDone(response)) {
            return null;
        }
        MemorySegment root = MemorySegment.ofArray(new long[StructureCalls.ROOT_BYTES_MAX / Long.BYTES]);
        MemorySegment.copy(StructureCalls.arrayOf(response), 1, root, ValueLayout.JAVA_BYTE, 0, response.limit() - 1);
        return root;
    }

    static ByteBuffer send(LeasedMemory memory, ResidentCaller caller, byte... creation) {
        ByteBuffer request = ByteBuffer.allocate(2 + creation.length).put(StructureCalls.VERSION).put(StructureCalls.ROOT).put(creation);
        try {
            return caller.callEngine(StructureCalls.PROVIDER, request, creation.length > 0, CallRoute.CALL_TIMEOUT);
        } catch (AccessDeniedException e) {
            return Refusals.responseTo(e, memory, creation.length > 0);
        }
    }
}
