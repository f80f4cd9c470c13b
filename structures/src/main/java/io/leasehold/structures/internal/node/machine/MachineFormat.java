package io.leasehold.structures.internal.node.machine;

import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.machine.MachineSettings;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/// Says how a machine's root keeps its settings, and how its calls are framed. Only the engine uses it.
interface MachineFormat {
    MachineSettings settings();

    /// Stores the settings that are stated.
    ///
    /// @throws IllegalArgumentException if the kind cannot have them
    void change(Operation.Configure stated);

    /// What a client is told of the settings.
    byte[] describe();

    /// Takes the kind of a call, as [MachineCalls] numbers them, from its start.
    byte verbOf(ByteBuffer call);

    /// The results of a call.
    byte[] encode(NodeAnswer answer);

    Purpose purpose();

    static MemorySegment read(ResidentMemory memory, int lengthBytes) {
        byte[] root = new byte[lengthBytes];
        memory.read(memory.root(), root, 0, root.length);
        return MemorySegment.ofArray(root);
    }
}
