package io.leasehold.testkit.simulation;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.QueuePairState;
import io.leasehold.rdma.SendBatch;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A queue pair of a [SimulatedDevice].
///
/// @param onClose told when it is closed
record SimulatedQueuePair(Simulation simulation, SimulatedProcess owner, QueuePair delegate, Consumer<QueuePair> onClose)
        implements QueuePair {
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
    public int number() {
        return delegate.number();
    }

    @Override
    public QueuePairState state() {
        return delegate.state();
    }

    @Override
    public QueuePairAddress address() {
        return delegate.address();
    }

    @Override
    public @Nullable QueuePairAddress remoteAddress() {
        return delegate.remoteAddress();
    }

    @Override
    public int maxWholeWriteBytes() {
        return delegate.maxWholeWriteBytes();
    }

    @Override
    public SendBatch newSendBatch() {
        return new SimulatedBatch(this, delegate.newSendBatch());
    }

    @Override
    public PostStatus postReceive(long id, MemoryRegion region, long offset, int lengthBytes) {
        return inFabric(() -> delegate.postReceive(id, region, offset, lengthBytes));
    }

    @Override
    public void toInit() {
        delegate.toInit();
    }

    @Override
    public void toReadyToReceive(QueuePairAddress remote) {
        delegate.toReadyToReceive(remote);
    }

    @Override
    public void toReadyToSend(Duration timeout) {
        delegate.toReadyToSend(timeout);
    }

    @Override
    public void toSendQueueDrained() {
        delegate.toSendQueueDrained();
    }

    @Override
    public void toError() {
        inFabric(delegate::toError);
    }

    @Override
    public void toReset() {
        inFabric(delegate::toReset);
    }

    @Override
    public byte[] connect(EndpointAddress remote, byte[] privateData, Duration timeout) {
        return delegate.connect(remote, privateData, timeout);
    }

    @Override
    public void close() {
        onClose.accept(this);
        inFabric(delegate::close);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other;
    }

    @Override
    public int hashCode() {
        return System.identityHashCode(this);
    }
}
