package io.leasehold.structures.internal.node.machine;

import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.machine.MachineSettings;
import io.leasehold.structures.internal.format.work.WorkRoot;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.protocol.call.MachineCalls;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import java.nio.ByteBuffer;

/// The format of a work queue, as released clients know it: a [WorkRoot], and their calls with a bare operation or with settings.
record WorkFormat(ResidentMemory memory) implements MachineFormat {
    private WorkShape shape() {
        return WorkRoot.decode(memory.name(), MachineFormat.read(memory, WorkRoot.BYTES));
    }

    @Override
    public MachineSettings settings() {
        return shape().settings();
    }

    @Override
    public void change(Operation.Configure stated) {
        WorkShape now = shape();
        WorkRoot.change(memory,
                new WorkShape.Wanted(now.codec(), stated.capacity(), stated.visibilityMicros(), stated.maxDeliveries()).or(now));
    }

    @Override
    public Spec spec() {
        return shape().spec();
    }

    /// Whether a call is of a client up to 0.5.0.
    static boolean isEarlier(ByteBuffer call) {
        return call.hasRemaining() && Byte.toUnsignedInt(call.get(call.position())) < Byte.toUnsignedInt(MachineCalls.RUN);
    }

    /// What such a call stands for. It moves to the arguments.
    static byte earlierVerbOf(ByteBuffer call) {
        if (call.get(call.position()) != StructureCalls.CONFIGURE_WORK) {
            return MachineCalls.RUN;
        }
        call.get();
        return MachineCalls.CONFIGURE;
    }

    /// The results of such a call.
    static byte[] earlierResultsOf(byte verb, NodeAnswer answer) {
        return switch (answer) {
            case NodeAnswer.Data(byte[] result) -> verb == MachineCalls.RUN ? result : new byte[0];
            case NodeAnswer.Full _ -> new WorkResult.Full(false).encode();
            case NodeAnswer.Failed(boolean mayHaveChanged, String why) when mayHaveChanged -> throw new IllegalStateException(why);
            default -> throw new Declined("the call is malformed: " + answer);
        };
    }

    @Override
    public Purpose purpose() {
        return Purpose.JOBS;
    }
}
