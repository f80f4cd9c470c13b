package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.names.HeapSeal;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.Forward;
import io.leasehold.lease.internal.protocol.ControlMessage.Heap;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenHeap;
import io.leasehold.lease.internal.protocol.ControlMessage.Request;
import io.leasehold.lease.internal.protocol.ControlMessage.Seal;
import io.leasehold.lease.internal.protocol.ControlMessage.Unseal;
import io.leasehold.rdma.internal.shared.Threads;
import java.util.concurrent.Future;

/// A seal on a heap, which a timer extends until it is closed.
public final class HeldSeal implements HeapSeal {
    private static final System.Logger LOG = System.getLogger(HeldSeal.class.getName());
    private static final long PERIOD_NANOS = 500_000_000;

    private final SessionCore core;
    private final TargetIdentity heap;
    private final long seal;
    private final Future<?> extensions;

    public HeldSeal(SessionCore core, TargetIdentity heap, long seal) {
        this.core = core;
        this.heap = heap;
        this.seal = seal;
        core.call("seal " + heap.name(), new Seal(heap.id(), seal, true), Done.class);
        Request extension = new Seal(heap.id(), seal, false);
        extensions = SessionTimer.every(PERIOD_NANOS, () -> Threads.upkeep("leasehold-seal").start(() -> tryCall(extension)));
    }

    @Override
    public void forward(String table, long offset, long expected, long word) {
        long id = core.call("open heap " + table, new OpenHeap(table, 0, false), Heap.class).heap();
        core.call("forward " + heap.name(), new Forward(heap.id(), seal, id, offset, expected, word), Done.class);
    }

    @Override
    public void discard() {
        core.call("discard " + heap.name(), new Forward(heap.id(), seal, 0, 0, 0, 0), Done.class);
    }

    private void tryCall(Request request) {
        try {
            core.call("seal " + heap.name(), request, Done.class);
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "a seal has ended, or will lapse", e);
        }
    }

    @Override
    public void close() {
        extensions.cancel(false);
        tryCall(new Unseal(heap.id(), seal));
    }
}
