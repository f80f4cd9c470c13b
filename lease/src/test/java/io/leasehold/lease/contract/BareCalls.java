package io.leasehold.lease.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.call.Assembly;
import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.call.Outbox;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.ConnectionHello;
import io.leasehold.lease.internal.protocol.ConnectionHello.Role;
import io.leasehold.lease.internal.protocol.LeaseAccess;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.WorkCompletionStatus;
import java.lang.foreign.MemorySegment;
import java.util.UUID;
import java.util.concurrent.Semaphore;

/// The call connection of a [BareClient], which sends any two-sided access unchecked. For one thread.
final class BareCalls implements AutoCloseable {
    private final CallConnection connection;
    private final Outbox outbox = new Outbox();
    private final Semaphore completions = new Semaphore(0);
    private long lastCall;
    private Assembly response;
    private WorkCompletionStatus status;

    BareCalls(RdmaDevice device, ProtectionDomain domain, EndpointAddress node, UUID session) {
        connection = new CallConnection(device, domain, domain::createQueuePair);
        connection.onCompletion(completions::release);
        connection.queuePair().connect(node, new ConnectionHello(Role.CALL, 0, session).encode(), BareClient.PATIENCE);
    }

    /// Returns the status that a device would report, and copies the response to `into`.
    WorkCompletionStatus access(LeaseAccess access, MemorySegment into) {
        byte[] request = access.encode();
        outbox.put(new Outbox.Transfer(), new CallFrame.Request(++lastCall, LeaseAccess.PROVIDER, 0, true, request.length), request);
        status = null;
        try {
            while (status == null) {
                connection.send(outbox);
                assertThat(Uninterruptibles.tryAcquireUninterruptibly(completions, BareClient.PATIENCE)).as("a response").isTrue();
                connection.receive(this::receive);
            }
        } catch (MalformedMessageException e) {
            throw new AssertionError(e);
        }
        if (status == WorkCompletionStatus.SUCCESS) {
            into.copyFrom(MemorySegment.ofArray(response.payload()));
        }
        return status;
    }

    private void receive(CallFrame frame) throws MalformedMessageException {
        switch (frame) {
            case CallFrame.Response start -> response = new Assembly(start.payloadBytes());
            case CallFrame.Data data -> response.append(data.bytes());
            case CallFrame.Refused _ -> status = WorkCompletionStatus.REM_ACCESS_ERR;
            default -> throw new AssertionError(frame);
        }
        if (status == null && response.isComplete()) {
            status = WorkCompletionStatus.SUCCESS;
        }
    }

    @Override
    public void close() {
        connection.close();
    }
}
