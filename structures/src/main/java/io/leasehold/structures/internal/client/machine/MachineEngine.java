package io.leasehold.structures.internal.client.machine;

import com.google.common.base.Preconditions;
import com.google.common.primitives.Bytes;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.internal.client.earlier.EarlierNodes;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.handle.Engine;
import io.leasehold.structures.internal.client.handle.RootCalls;
import io.leasehold.structures.internal.client.memory.HeapMemory;
import io.leasehold.structures.internal.client.memory.LeasedMemory;
import io.leasehold.structures.internal.client.memory.SpreadMemory;
import io.leasehold.structures.internal.format.machine.MachineRoot;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.protocol.call.MachineCalls;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.retry.RetryBudget;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/// Makes the [MachineCalls] of one attachment. Thread-safe.
record MachineEngine(CallLink link) implements Engine<MachineEngine> {
    private static final Duration PARK_MAX = Duration.ofSeconds(2);
    private static final Duration PARK_TIMEOUT = PARK_MAX.plusSeconds(4);
    /// Most operations of a user's type are done by then, and the caller reads the response itself.
    private static final long LINGER_NANOS = 1_000_000;

    /// Says that the node cannot run a machine, which thus has never held anything.
    static final class Unhosted extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        Unhosted(String name, String why) {
            super("'" + name + "' cannot be opened without replicas, because its node " + why);
        }
    }

    /// Has the node create the root from its `image` unless there is one, and passes the stored spec to `check`.
    static MachineEngine open(Memory memory, String name, byte[] image, TimeLimit timeout, Consumer<Spec> check) {
        ResidentCaller node = home(memory) instanceof LeasedMemory leased ? leased.caller() : null;
        if (node == null || !node.hostsMachines()) {
            throw new Unhosted(name, "is of 0.5.0 or earlier; upgrade it, or use replicas(…) on durable nodes");
        }
        Preconditions.checkArgument(memory.rootBytes() == MachineRoot.BYTES, "'%s' is a heap of another use", name);
        CallLink link = CallLink.required(home(memory), AccessPath.CALLS, StructureCalls.describe(StructureCalls.MACHINE), timeout,
                EarlierNodes::dialectOf);
        RetryBudget budget = timeout.budget(memory, "opening '" + name + "'");
        HeapMemory heap = (HeapMemory) memory;
        MemorySegment root = RootCalls.seenRoot(heap.rootHeap());
        while (root == null) {
            root = link.root().open(() -> creation(image));
            if (root == null) {
                heap.requireWritable();
                budget.retry("create the root", null);
            }
        }
        check.accept(MachineRoot.decode(name, root));
        return new MachineEngine(link);
    }

    static byte[] creation(byte[] image) {
        return Bytes.concat(new byte[] {StructureCalls.MACHINE}, image);
    }

    private static Memory home(Memory memory) {
        return memory instanceof SpreadMemory spread ? spread.home() : memory;
    }

    @Override
    public MachineEngine on(Memory other) {
        return new MachineEngine(link.on(home(other)));
    }

    NodeAnswer call(String what, byte verb, byte[] arguments, boolean isUpdate) {
        return Decoder.read(link.insist(what, CallLink.newRequest(isUpdate, 1 + arguments.length).put(verb).put(arguments), isUpdate),
                NodeAnswer::decode);
    }

    /// Waits a while for the answer to a call, and returns its ticket again if there is none yet.
    NodeAnswer await(long ticket, RetryDeadline deadline) {
        byte[] request = new Encoder().u8(StructureCalls.VERSION).u8(StructureCalls.PARK)
                .i32(Math.clamp(deadline.remaining().toMillis(), 1, (int) PARK_MAX.toMillis())).u8(MachineCalls.AWAIT).i64(ticket)
                .toBytes();
        try {
            byte[] response = Objects.requireNonNull(link.node()).park(ResidentCaller.PARKING, request, false, PARK_TIMEOUT, LINGER_NANOS)
                    .join();
            return response[0] != StructureCalls.DONE ? new NodeAnswer.Forgotten()
                    : Decoder.read(ByteBuffer.wrap(response).position(1), NodeAnswer::decode);
        } catch (CompletionException e) {
            throw e.getCause() instanceof LeaseException failure ? failure : e;
        }
    }

    @Override
    public void close() {
        link.close();
    }
}
