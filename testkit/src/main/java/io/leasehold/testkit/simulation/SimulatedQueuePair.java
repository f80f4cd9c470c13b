package io.leasehold.testkit.simulation;

import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.SendBatch;
import io.leasehold.testkit.ForwardingQueuePair;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A queue pair of a [SimulatedDevice].
final class SimulatedQueuePair extends ForwardingQueuePair {
    private final Simulation simulation;
    private final SimulatedProcess owner;
    private final Consumer<QueuePair> onClose;

    /// @param onClose told when it is closed
    SimulatedQueuePair(Simulation simulation, SimulatedProcess owner, QueuePair delegate, Consumer<QueuePair> onClose) {
        super(delegate);
        this.simulation = simulation;
        this.owner = owner;
        this.onClose = onClose;
    }

    Simulation simulation() {
        return simulation;
    }

    SimulatedProcess owner() {
        return owner;
    }

    /// Carries out what must not stop half way.
    <T> T inFabric(Supplier<T> call) {
        simulation.enterFabric();
        try {
            return call.get();
        } finally {
            simulation.leaveFabric();
        }
    }

    private void inFabric(Runnable call) {
        inFabric(() -> {
            call.run();
            return true;
        });
    }

    @Override
    public SendBatch newSendBatch() {
        return new SimulatedBatch(this, delegate().newSendBatch());
    }

    @Override
    public PostStatus postReceive(long id, MemoryRegion region, long offset, int lengthBytes) {
        return inFabric(() -> delegate().postReceive(id, CountedRegion.unwrap(region), offset, lengthBytes));
    }

    @Override
    public void toError() {
        inFabric(delegate()::toError);
    }

    @Override
    public void toReset() {
        inFabric(delegate()::toReset);
    }

    @Override
    public void close() {
        onClose.accept(this);
        inFabric(delegate()::close);
    }
}
