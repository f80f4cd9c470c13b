package io.leasehold.structures.internal.node.machine;

import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.machine.MachineSettings;
import io.leasehold.structures.internal.format.work.WorkRoot;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.protocol.call.MachineCalls;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import java.nio.ByteBuffer;

/// The format of a work queue, as released clients know it: a [WorkRoot], and calls that hold a bare operation or change the settings.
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
    public byte[] describe() {
        return new byte[0];
    }

    @Override
    public byte verbOf(ByteBuffer call) {
        return call.hasRemaining() && call.get(call.position()) == MachineCalls.CONFIGURE ? call.get() : MachineCalls.RUN;
    }

    @Override
    public byte[] encode(NodeAnswer answer) {
        return switch (answer) {
            case NodeAnswer.Data(byte[] result) -> result;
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
