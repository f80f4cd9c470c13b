package io.leasehold.structures.internal.client.machine;

import com.google.common.primitives.Bytes;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.ObjectType;
import io.leasehold.structures.internal.client.cluster.ClusterClient;
import io.leasehold.structures.internal.client.cluster.MachineStore;
import io.leasehold.structures.internal.client.handle.EngineRunner;
import io.leasehold.structures.internal.client.type.Description;
import io.leasehold.structures.internal.protocol.call.MachineCalls;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Edit;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Reaches a machine in a node's resident engine. Thread-safe.
public final class VolatileStore implements MachineStore {
    private static final long PAUSE_MIN_NANOS = 100_000;
    private static final int PAUSE_DOUBLINGS_MAX = 8;
    private static final byte[] NOTHING = {};

    private final EngineRunner<MachineEngine> calls;
    private final Description structure;
    private final TimeLimit timeout;
    private final Pacing pacing;

    VolatileStore(EngineRunner<MachineEngine> calls, Description structure, TimeLimit timeout, Pacing pacing) {
        this.calls = calls;
        this.structure = structure;
        this.timeout = timeout;
        this.pacing = pacing;
    }

    @Override
    public String name() {
        return structure.name();
    }

    @Override
    public String noun() {
        return structure.type().noun();
    }

    @Override
    public RetryDeadline begin(String what) {
        return timeout.start(pacing, what);
    }

    @Override
    public TimeLimit timeout() {
        return timeout;
    }

    @Override
    public Pacing pacing() {
        return pacing;
    }

    @Override
    public byte[] apply(String what, byte[] operation, boolean isQuery) {
        Edit.checkLength("an operation", operation.length, ObjectType.BYTES_MAX);
        return run(what, MachineCalls.RUN, operation, !isQuery);
    }

    @Override
    public Spec readSettings() {
        return Decoder.read(run("reading the settings of '" + name() + "'", MachineCalls.SETTINGS, NOTHING, false), Spec::decode);
    }

    @Override
    public Spec offerSettings(Operation.Configure stated) {
        byte[] arguments = new Encoder().i64(stated.capacity()).i64(stated.visibilityMicros()).i32(stated.maxDeliveries()).toBytes();
        try {
            return Decoder.read(run("changing the settings of '" + name() + "'", MachineCalls.CONFIGURE, arguments, true), Spec::decode);
        } catch (AccessDeniedException _) {
            return readSettings();
        }
    }

    /// Passes on a snapshot in pieces, of which the last is empty.
    public void export(Consumer<byte[]> pieces) {
        long id = pacing.random().nextLong();
        long number = 0;
        byte[] page;
        do {
            page = run("dumping '" + name() + "'", MachineCalls.PAGE, new Encoder().i64(id).i64(number++).toBytes(), false);
            pieces.accept(page);
        } while (page.length > 0);
    }

    /// Gives an unused machine the bytes of its snapshot from `offset` on, which end with none.
    public void load(long offset, byte[] bytes) {
        byte[] _ = run("restoring '" + name() + "'", MachineCalls.LOAD, Bytes.concat(new Encoder().i64(offset).toBytes(), bytes), true);
    }

    private byte[] run(String what, byte verb, byte[] arguments, boolean isUpdate) {
        RetryDeadline deadline = begin(what);
        for (int attempts = 0;; attempts++) {
            NodeAnswer answer = calls.call(engine -> engine.call(what, verb, arguments, isUpdate));
            if (answer instanceof NodeAnswer.Value(long ticket)) {
                answer = await(ticket, isUpdate, deadline);
            }
            if (!(answer instanceof NodeAnswer.Unsure)) {
                return resultOf(answer, verb, deadline);
            }
            if (deadline.isOver()) {
                throw deadline.conflict("the object stays busy", null);
            }
            pacing.pause(PAUSE_MIN_NANOS << Math.min(attempts, PAUSE_DOUBLINGS_MAX));
        }
    }

    /// The node has taken the call, so from here on an update can only end in doubt.
    private NodeAnswer await(long ticket, boolean isUpdate, RetryDeadline deadline) {
        NodeAnswer answer;
        try {
            do {
                answer = calls.call(engine -> engine.await(ticket, deadline));
            } while (answer instanceof NodeAnswer.Value && !deadline.isOver());
        } catch (LeaseException e) {
            throw isUpdate ? inDoubt(deadline, "its result has not arrived", e) : e;
        }
        boolean isMissing = answer instanceof NodeAnswer.Value || answer instanceof NodeAnswer.Forgotten;
        if (isMissing && isUpdate) {
            throw inDoubt(deadline, "the node has not finished it in time, or has not kept its result", null);
        }
        return isMissing ? new NodeAnswer.Unsure() : answer;
    }

    private static OutcomeUnknownException inDoubt(RetryDeadline deadline, String why, @Nullable Throwable cause) {
        return OutcomeUnknownException.of(deadline.what() + " may take effect once: " + why + "; read first", cause);
    }

    private byte[] resultOf(NodeAnswer answer, byte verb, RetryDeadline deadline) {
        return switch (answer) {
            case NodeAnswer.Invalid(String why) when verb == MachineCalls.SETTINGS ->
                throw new MachineEngine.Unhosted(name(), "cannot run it: " + why);
            case NodeAnswer.Full _ -> throw CapacityException.of(deadline.what() + " had no effect: the node has no room on its Java heap,"
                    + " or the principal is at its quota; remove data, or start the node with more --memory or -Xmx");
            case NodeAnswer.Suspended(boolean _, String why) ->
                throw new IllegalStateException("'" + name() + "' is lost, because " + why + "; destroy it");
            default -> ClusterClient.expect(answer, NodeAnswer.Data.class, deadline).bytes();
        };
    }

    @Override
    public void close() {
        calls.close();
    }
}
