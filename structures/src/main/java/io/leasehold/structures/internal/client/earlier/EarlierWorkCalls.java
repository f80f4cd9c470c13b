package io.leasehold.structures.internal.client.earlier;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.format.work.WorkRoot;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.protocol.call.MachineOperation;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.work.WorkOperation;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.nio.ByteBuffer;

/// Calls the work queue of a node up to 0.5.0. That takes bare operations, returns bare results, and tells its settings only by its root.
public record EarlierWorkCalls(Memory memory, CallLink link, String name, String what, TimeLimit timeout) {
    public ByteBuffer requestOf(MachineOperation operation) {
        if (operation instanceof WorkOperation work && work.needsUpgrade() && EarlierNodes.isBefore040(link.node())) {
            throw MachineOperation.unknownToNode(what);
        }
        byte[] bytes = operation.encode();
        return CallLink.newRequest(!operation.isQuery(), bytes.length).put(bytes);
    }

    public Spec readSettings() {
        return WorkRoot.read(memory, name, timeout).spec();
    }

    /// Sets what is stated, and returns the settings.
    public Spec changeSettings(Operation.Configure stated) {
        WorkShape found = WorkRoot.read(memory, name, timeout);
        Spec changed = found.spec().with(stated);
        if (!changed.equals(found.spec())) {
            memory.requireWritable();
            Preconditions.checkArgument(!EarlierNodes.isBefore040(link.node()),
                    "'%s' has %s, which cannot change while its node is of 0.3.0", name, found);
            ByteBuffer _ = link.insist(what, CallLink.newRequest(true, 1 + 2 * Long.BYTES + Integer.BYTES)
                    .put(StructureCalls.CONFIGURE_WORK)
                    .putLong(stated.capacity()).putLong(stated.visibilityMicros()).putInt(stated.maxDeliveries()), true);
        }
        return changed;
    }
}
