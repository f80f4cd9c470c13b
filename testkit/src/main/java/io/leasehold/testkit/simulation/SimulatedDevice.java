package io.leasehold.testkit.simulation;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.AsyncEvent;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.ConnectionHandler;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Hostility;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.Listener;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.MemoryWindow;
import io.leasehold.rdma.MemoryWindowType;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.QueuePairState;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.WorkCompletion;
import io.leasehold.testkit.ForwardingDevice;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// The device of a simulated process: the software fabric's local link, on which each doorbell is a step of the simulation.
///
/// What a peer does to it runs on the peer's thread, up to where this process would notice: its handlers run on threads of its own,
/// and not while it is stopped. So nobody is held up by who sleeps or has died, as with devices in different machines.
public final class SimulatedDevice extends ForwardingDevice {
    private final Simulation simulation;
    private final SimulatedProcess owner;
    private final List<QueuePair> queuePairs = new ArrayList<>();
    private long registeredBytes;

    private SimulatedDevice(Simulation simulation, SimulatedProcess owner, RdmaDevice delegate) {
        super(delegate);
        this.simulation = simulation;
        this.owner = owner;
        delegate.onAsyncEvent(event -> simulation.note(owner, event));
    }

    /// The device of `owner`.
    ///
    /// @param maxWindows its memory windows
    /// @param hostility how badly it answers requests
    public static SimulatedDevice open(Simulation simulation, SimulatedProcess owner, int maxWindows, Hostility hostility) {
        DeviceOptions options = DeviceOptions.soft().withLinks(Link.LOCAL).withMaxWindows(maxWindows).withHostility(hostility);
        return new SimulatedDevice(simulation, owner, RdmaDevice.open(options));
    }

    /// The process whose device it is.
    public SimulatedProcess owner() {
        return owner;
    }

    /// The length of all its regions: the memory that a real device would lock.
    public long registeredBytes() {
        return registeredBytes;
    }

    /// Breaks all its connections, as when a cable is pulled or its process has died: peers find out.
    public void cut() {
        simulation.note(owner, "cut off");
        List.copyOf(queuePairs).forEach(QueuePair::toError);
    }

    /// Breaks the connection that was made last but `back`, if there are so many.
    public void cut(int back) {
        QueuePair pair = back < queuePairs.size() ? queuePairs.get(queuePairs.size() - 1 - back) : null;
        if (pair != null && pair.state() == QueuePairState.RTS) {
            simulation.note(owner, "queue pair " + pair.number() + " breaks");
            pair.toError();
        }
    }

    @Override
    public ProtectionDomain allocateProtectionDomain() {
        return new Domain(this, delegate().allocateProtectionDomain());
    }

    @Override
    public CompletionQueue createCompletionQueue(int capacity) {
        return new Completions(simulation, owner, delegate().createCompletionQueue(capacity), new AtomicInteger());
    }

    @Override
    public Listener listen(ConnectionHandler handler) {
        return delegate().listen(request -> owner.start("connection request",
                () -> handler.onRequest(unwrapping(request, SimulatedQueuePair.class))));
    }

    @Override
    public void onAsyncEvent(Consumer<AsyncEvent> observer) {
        delegate().onAsyncEvent(event -> owner.start("event", () -> observer.accept(event)));
    }

    private record Domain(SimulatedDevice device, ProtectionDomain delegate) implements ProtectionDomain {
        @Override
        public MemoryRegion register(MemorySegment memory, Set<AccessFlag> access) {
            MemoryRegion region = delegate.register(memory, access);
            device.registeredBytes += memory.byteSize();
            return new CountedRegion(region, () -> device.registeredBytes -= memory.byteSize());
        }

        @Override
        public MemoryWindow allocateMemoryWindow(MemoryWindowType type) {
            return delegate.allocateMemoryWindow(type);
        }

        @Override
        public QueuePair createQueuePair(QueuePairOptions options) {
            QueuePair made = delegate.createQueuePair(new QueuePairOptions(((Completions) options.sendQueue()).delegate,
                    ((Completions) options.receiveQueue()).delegate, options.maxSendRequests(), options.maxReceiveRequests(),
                    options.maxInlineBytes(), options.maxReadAtomic(), options.responseTimeout(), options.receiverNotReadyTimeout()));
            QueuePair pair = new SimulatedQueuePair(device.simulation, device.owner, made, device.queuePairs::remove);
            device.queuePairs.add(pair);
            return pair;
        }

        @Override
        public void close() {
            delegate.close();
        }
    }

    /// @param calls of the handler that are due, for it runs on one thread at a time
    private record Completions(Simulation simulation, SimulatedProcess owner, CompletionQueue delegate, AtomicInteger calls)
            implements CompletionQueue {
        @Override
        public int capacity() {
            return delegate.capacity();
        }

        @Override
        public boolean poll(WorkCompletion into) {
            simulation.enterFabric();
            try {
                return delegate.poll(into);
            } finally {
                simulation.leaveFabric();
            }
        }

        @Override
        public boolean await(Duration timeout) throws InterruptedException {
            return delegate.await(timeout);
        }

        @Override
        public void onCompletion(Runnable handler) {
            delegate.onCompletion(() -> {
                if (calls.getAndIncrement() == 0) {
                    owner.start("completions", () -> handle(handler));
                }
            });
        }

        private void handle(Runnable handler) {
            int due = calls.get();
            while (due != 0) {
                handler.run();
                due = calls.addAndGet(-due);
            }
        }

        @Override
        public void close() {
            delegate.close();
        }
    }
}
