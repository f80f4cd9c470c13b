package io.leasehold.testkit;

import io.leasehold.rdma.AsyncEvent;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.ConnectionHandler;
import io.leasehold.rdma.ConnectionRequest;
import io.leasehold.rdma.DeviceAttributes;
import io.leasehold.rdma.Listener;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.ResourceCounts;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// A device that forwards calls to another one, so that a test's wrapper overrides only what it changes. Thread-safe.
///
/// Only [#probe()] is not forwarded: it runs through the other methods of the wrapper, and so detects the faults that the wrapper injects.
public abstract class ForwardingDevice implements RdmaDevice {
    private final RdmaDevice delegate;

    /// Wraps `delegate`, and closes it when it is closed.
    protected ForwardingDevice(RdmaDevice delegate) {
        this.delegate = delegate;
    }

    /// The wrapped device.
    protected final RdmaDevice delegate() {
        return delegate;
    }

    /// Adapts a request of the wrapped device, which accepts only its own queue pairs, to queue pairs of the class `wrapper`.
    protected static ConnectionRequest unwrapping(ConnectionRequest request, Class<? extends ForwardingQueuePair> wrapper) {
        return new UnwrappingRequest(request, wrapper);
    }

    @Override
    public DeviceAttributes attributes() {
        return delegate.attributes();
    }

    @Override
    public boolean hasAtomics() {
        return delegate.hasAtomics();
    }

    @Override
    public ResourceCounts resources() {
        return delegate.resources();
    }

    @Override
    public ProtectionDomain allocateProtectionDomain() {
        return delegate.allocateProtectionDomain();
    }

    @Override
    public CompletionQueue createCompletionQueue(int capacity) {
        return delegate.createCompletionQueue(capacity);
    }

    @Override
    public Listener listen(ConnectionHandler handler) {
        return delegate.listen(handler);
    }

    @Override
    public void onAsyncEvent(Consumer<AsyncEvent> observer) {
        delegate.onAsyncEvent(observer);
    }

    @Override
    public void close() {
        delegate.close();
    }

    private record UnwrappingRequest(ConnectionRequest request, Class<? extends ForwardingQueuePair> wrapper)
            implements ConnectionRequest {
        @Override
        public QueuePairAddress remote() {
            return request.remote();
        }

        @Override
        public byte[] privateData() {
            return request.privateData();
        }

        @Override
        public Optional<String> principal() {
            return request.principal();
        }

        @Override
        public BooleanSupplier admission() {
            return request.admission();
        }

        @Override
        public void accept(QueuePair queuePair, byte[] privateData) {
            request.accept(wrapper.isInstance(queuePair) ? wrapper.cast(queuePair).delegate() : queuePair, privateData);
        }

        @Override
        public void reject(String reason) {
            request.reject(reason);
        }
    }
}
