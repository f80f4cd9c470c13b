package io.leasehold.testkit.simulation;

import static io.leasehold.testkit.simulation.CountedRegion.unwrap;

import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.MemoryWindow;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.SendBatch;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/// A send batch of a [SimulatedDevice]: others may go on before each doorbell, and the trace gets to know what was posted.
final class SimulatedBatch implements SendBatch {
    private final SimulatedQueuePair queuePair;
    private final SendBatch delegate;
    private List<Verb> verbs = new ArrayList<>();

    private record Verb(String name, long remoteAddress, long lengthBytes) {
        @Override
        public String toString() {
            return remoteAddress == 0 ? name : name + " " + lengthBytes + "@" + Long.toHexString(remoteAddress);
        }
    }

    SimulatedBatch(SimulatedQueuePair queuePair, SendBatch delegate) {
        this.queuePair = queuePair;
        this.delegate = delegate;
    }

    private SendBatch add(String name, long remoteAddress, long lengthBytes) {
        verbs.add(new Verb(name, remoteAddress, lengthBytes));
        return this;
    }

    @Override
    public SendBatch read(long id, MemoryRegion local, long offset, int lengthBytes, long remoteAddress, int remoteKey) {
        delegate.read(id, unwrap(local), offset, lengthBytes, remoteAddress, remoteKey);
        return add("READ", remoteAddress, lengthBytes);
    }

    @Override
    public SendBatch write(long id, MemoryRegion local, long offset, int lengthBytes, long remoteAddress, int remoteKey) {
        delegate.write(id, unwrap(local), offset, lengthBytes, remoteAddress, remoteKey);
        return add("WRITE", remoteAddress, lengthBytes);
    }

    @Override
    public SendBatch writeInline(long id, MemorySegment payload, long offset, int lengthBytes, long remoteAddress, int remoteKey) {
        delegate.writeInline(id, payload, offset, lengthBytes, remoteAddress, remoteKey);
        return add("WRITE", remoteAddress, lengthBytes);
    }

    @Override
    public SendBatch writeWithImmediate(long id, MemoryRegion local, long offset, int lengthBytes, long remoteAddress,
            int remoteKey, int immediate) {
        delegate.writeWithImmediate(id, unwrap(local), offset, lengthBytes, remoteAddress, remoteKey, immediate);
        return add("WRITE_WITH_IMM", remoteAddress, lengthBytes);
    }

    @Override
    public SendBatch compareAndSwap(long id, MemoryRegion local, long offset, long remoteAddress, int remoteKey, long expected,
            long desired) {
        delegate.compareAndSwap(id, unwrap(local), offset, remoteAddress, remoteKey, expected, desired);
        return add("CAS " + Long.toHexString(expected) + "→" + Long.toHexString(desired), remoteAddress, Long.BYTES);
    }

    @Override
    public SendBatch fetchAndAdd(long id, MemoryRegion local, long offset, long remoteAddress, int remoteKey, long addend) {
        delegate.fetchAndAdd(id, unwrap(local), offset, remoteAddress, remoteKey, addend);
        return add("FAA +" + addend, remoteAddress, Long.BYTES);
    }

    @Override
    public SendBatch send(long id, MemoryRegion local, long offset, int lengthBytes) {
        delegate.send(id, unwrap(local), offset, lengthBytes);
        return add("SEND", 0, lengthBytes);
    }

    @Override
    public SendBatch sendInline(long id, MemorySegment payload, long offset, int lengthBytes) {
        delegate.sendInline(id, payload, offset, lengthBytes);
        return add("SEND", 0, lengthBytes);
    }

    @Override
    public SendBatch sendWithInvalidate(long id, MemoryRegion local, long offset, int lengthBytes, int peerKey) {
        delegate.sendWithInvalidate(id, unwrap(local), offset, lengthBytes, peerKey);
        return add("SEND_WITH_INV", 0, lengthBytes);
    }

    @Override
    public SendBatch bindMemoryWindow(long id, MemoryWindow window, int newKey, MemoryRegion region, long address, long lengthBytes,
            int access) {
        delegate.bindMemoryWindow(id, window, newKey, unwrap(region), address, lengthBytes, access);
        return add("BIND_MW", address, lengthBytes);
    }

    @Override
    public SendBatch localInvalidate(long id, int localKey) {
        delegate.localInvalidate(id, localKey);
        return add("LOCAL_INV", 0, 0);
    }

    @Override
    public SendBatch unsignalled() {
        delegate.unsignalled();
        return this;
    }

    @Override
    public SendBatch afterReads() {
        delegate.afterReads();
        return this;
    }

    @Override
    public SendBatch fence() {
        delegate.fence();
        return this;
    }

    @Override
    public int size() {
        return delegate.size();
    }

    @Override
    public void clear() {
        verbs.clear();
        delegate.clear();
    }

    @Override
    public PostStatus post() {
        List<Verb> posted = verbs;
        verbs = new ArrayList<>();
        queuePair.simulation().yieldBeforeStep();
        queuePair.owner().countDoorbell();
        queuePair.simulation().note(queuePair.owner(), posted);
        return queuePair.inFabric(delegate::post);
    }
}
