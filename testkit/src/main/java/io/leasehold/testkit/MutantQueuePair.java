package io.leasehold.testkit;

import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.SendBatch;

/// A queue pair of a [MutantDevice].
final class MutantQueuePair extends ForwardingQueuePair {
    private final MutantDevice device;

    MutantQueuePair(MutantDevice device, QueuePair delegate) {
        super(delegate);
        this.device = device;
    }

    /// The key that really opens what this queue pair's owner thinks that the peer's `key` opens, if the peer is a mutant too.
    int translated(int key) {
        QueuePairAddress remote = delegate().remoteAddress();
        MutantDevice peer = remote == null ? null : MutantDevice.at(remote.endpoint());
        MutantWindow window = peer == null ? null : peer.window(key);
        return window == null ? key : window.translated(key);
    }

    @Override
    public SendBatch newSendBatch() {
        return new MutantBatch(device, this);
    }

    @Override
    public PostStatus postReceive(long id, MemoryRegion region, long offset, int lengthBytes) {
        return delegate().postReceive(id, MutantRegion.real(region), offset, lengthBytes);
    }

    @Override
    public void close() {
        device.closed(this);
        delegate().close();
    }
}
