package io.leasehold.structures.internal.node.machine;

import com.google.common.primitives.Bytes;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Timer;
import io.leasehold.structures.ObjectType;
import io.leasehold.structures.internal.format.machine.MachineRoot;
import io.leasehold.structures.internal.node.Service;
import io.leasehold.structures.internal.protocol.call.MachineCalls;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Serves the [MachineCalls] of any machine in a node's resident engine, which checks rights and runs a repeated update once.
final class MachineService implements Service {
    /// The JDK's timer never ends, and would keep the class loader of the application that has started it.
    private static final Timer DEADLINES = Threads.timer("leasehold-machine-timer");
    private final ResidentMemory memory;
    private final MachineFormat format;
    private final VolatileMachine machine;
    private final Tickets tickets;
    private @Nullable SnapshotPages export;

    MachineService(ResidentMemory memory, MachineFormat format, VolatileMachine machine) {
        this.memory = memory;
        this.format = format;
        this.machine = machine;
        tickets = new Tickets(memory);
        memory.chores().own(MachineRoot.readyWord(memory.root(), false));
        memory.chores().own(MachineRoot.readyWord(memory.root(), true));
    }

    @Override
    public void serve(ByteBuffer call, boolean mayWrite, GrowingBuffer results) {
        byte verb = format.verbOf(call);
        if (!mayWrite && (verb == MachineCalls.CONFIGURE || verb == MachineCalls.LOAD)) {
            throw new Declined("a query must not change the structure");
        }
        byte[] encoded = format.encode(switch (verb) {
            case MachineCalls.RUN -> run(restOf(call), mayWrite);
            case MachineCalls.SETTINGS -> tickets.issue(0, () -> machine.confirm(format.describe()));
            case MachineCalls.CONFIGURE -> configure(call);
            case MachineCalls.LOAD -> tickets.issue(call.remaining(), () -> machine.load(call.getLong(), restOf(call)));
            case MachineCalls.PAGE -> page(call.getLong(), call.getLong());
            default -> throw new Declined("a machine has no such call");
        });
        results.room(encoded.length).put(encoded);
    }

    private static byte[] restOf(ByteBuffer call) {
        byte[] bytes = new byte[call.remaining()];
        call.get(bytes);
        return bytes;
    }

    private NodeAnswer run(byte[] operation, boolean mayWrite) {
        if (operation.length > ObjectType.BYTES_MAX) {
            return new NodeAnswer.Invalid("the operation is too long");
        }
        if (!machine.isBounded) {
            return tickets.issue(operation.length, () -> machine.runElsewhere(operation, mayWrite));
        }
        NodeAnswer answer = machine.runHere(operation, mayWrite);
        publish();
        return answer;
    }

    private void publish() {
        memory.setWord(MachineRoot.readyWord(memory.root(), false), machine.readyMicros(false));
        memory.setWord(MachineRoot.readyWord(memory.root(), true), machine.readyMicros(true));
        memory.chores().announce();
    }

    private NodeAnswer configure(ByteBuffer stated) {
        try {
            format.change(new Operation.Configure(stated.getLong(), stated.getLong(), stated.getInt()));
        } catch (IllegalArgumentException e) {
            return new NodeAnswer.Invalid(String.valueOf(e.getMessage()));
        }
        machine.configure(format.settings());
        publish();
        return new NodeAnswer.Data(format.describe());
    }

    /// A type has one snapshot at a time, so a second reader waits.
    private NodeAnswer page(long id, long number) {
        SnapshotPages pages = export;
        if (pages == null || pages.id != id) {
            if (number != 0) {
                return new NodeAnswer.Failed(false, "the node has given the snapshot up");
            }
            if (pages != null && !pages.isOver(memory.nanos())) {
                return new NodeAnswer.Unsure();
            }
            pages = new SnapshotPages(id);
            export = pages;
            machine.export(pages);
        }
        return pages.page(number, memory.nanos());
    }

    @Override
    public CompletableFuture<byte[]> park(ByteBuffer call, long waitNanos) {
        if (format.verbOf(call) != MachineCalls.AWAIT) {
            throw new Declined("the structure has no such query that waits");
        }
        long ticket = call.getLong();
        CompletableFuture<byte[]> response = tickets.await(ticket, this::responseOf);
        byte[] late = responseOf(new NodeAnswer.Value(ticket));
        Future<?> deadline = DEADLINES.after(waitNanos, () -> response.complete(late));
        CompletableFuture<byte[]> _ = response.whenComplete((_, _) -> deadline.cancel(false));
        return response;
    }

    private byte[] responseOf(NodeAnswer answer) {
        return Bytes.concat(new byte[] {StructureCalls.DONE}, format.encode(answer));
    }

    @Override
    public boolean isStateful() {
        return true;
    }

    @Override
    public void close() {
        machine.close();
        tickets.close();
        if (export != null) {
            export.close();
        }
    }
}
