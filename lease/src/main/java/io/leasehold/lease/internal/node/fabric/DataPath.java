package io.leasehold.lease.internal.node.fabric;

import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairState;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.SendBatch;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;

/// The node's end of a data queue pair, and the chain of binds and invalidations that is being built for it.
///
/// The node posts nothing else here. A chain is posted with one doorbell and only its last request is signalled: requests of one
/// queue pair complete in order, and one that fails completes and flushes all that follow; so the last completion, and the first
/// failure before it, tell how each step ended. For one thread.
public final class DataPath implements AutoCloseable {
    /// Most steps of one chain; the places of the send queue.
    static final int STEPS_MAX = 256;

    private final UUID session;
    private final int index;
    private final QueuePair queuePair;
    private final DataDomain domain;
    private final SendBatch batch;
    /// The windows of the chain, in its order.
    private final List<WindowPool.Window> steps = new ArrayList<>();
    /// Which of them are bound, and not invalidated.
    private final BitSet binds = new BitSet(STEPS_MAX);
    /// The number of the chain, in the high half.
    private long bell;
    private int failedAt;
    private boolean connected;
    private boolean broken;

    /// @param queuePair made in `domain`
    DataPath(UUID session, int index, QueuePair queuePair, DataDomain domain) {
        this.session = session;
        this.index = index;
        this.queuePair = queuePair;
        this.domain = domain;
        batch = queuePair.newSendBatch();
    }

    /// The session that the client named when it connected.
    public UUID session() {
        return session;
    }

    /// The queue pair itself, to be connected.
    public QueuePair queuePair() {
        return queuePair;
    }

    public int index() {
        return index;
    }

    public int number() {
        return queuePair.number();
    }

    /// The client's request to connect was accepted.
    public void markConnected() {
        connected = true;
    }

    public boolean isConnected() {
        return connected;
    }

    public void markBroken() {
        broken = true;
    }

    /// Whether a chain posted here can succeed, as far as the node knows.
    public boolean isUsable() {
        return connected && !broken;
    }

    /// Looks at the queue pair itself, after an event has told that it may have failed.
    public boolean hasFailed() {
        return queuePair.state() == QueuePairState.ERR;
    }

    boolean hasSteps() {
        return !steps.isEmpty();
    }

    boolean hasRoom() {
        return steps.size() < STEPS_MAX;
    }

    /// Adds a bind of `window` to a range of `region`, under a new key.
    void bind(WindowPool.Window window, MemoryRegion region, long address, long lengthBytes, int access) {
        window.binding();
        binds.set(steps.size());
        batch.bindMemoryWindow(add(window), window.window(), window.nextKey(), region, address, lengthBytes, access);
    }

    /// Adds the invalidation of the key that `window` has.
    void invalidate(WindowPool.Window window) {
        batch.localInvalidate(add(window), window.key());
    }

    /// Returns the id of a further request, which holds the number of the chain and the position of the step.
    private long add(WindowPool.Window window) {
        if (!steps.isEmpty()) {
            batch.unsignalled();
        }
        steps.add(window);
        return bell | steps.size() - 1;
    }

    /// Gives the next chain its number.
    void begin(long newBell) {
        bell = newBell;
    }

    /// Posts the chain.
    ///
    /// @return whether completions will come
    boolean post() {
        failedAt = steps.size();
        return batch.post() == PostStatus.POSTED;
    }

    /// Takes note of a completion.
    ///
    /// @return whether it was the last of the chain
    boolean completed(int position, boolean succeeded) {
        if (!succeeded) {
            failedAt = Math.min(failedAt, position);
        }
        return position == steps.size() - 1;
    }

    /// All completions are in: tells each window how its step ended, and begins a new chain.
    void settle() {
        for (int i = 0; i < failedAt; i++) {
            WindowPool.Window window = steps.get(i);
            if (binds.get(i)) {
                window.bound(window.nextKey());
            } else {
                window.invalidated();
            }
        }
        broken |= failedAt < steps.size();
        steps.clear();
        binds.clear();
    }

    /// The chain could not be posted, or did not end in time: no step can be counted on, and the queue pair fails, so that
    /// nothing arrives through it any more.
    public void abandon() {
        broken = true;
        steps.clear();
        binds.clear();
        try {
            queuePair.toError();
        } catch (RdmaException e) {
            // Gone with a device that its owner has closed before the node.
            if (e.error() != RdmaError.CLOSED) {
                throw e;
            }
        }
    }

    @Override
    public void close() {
        broken = true;
        queuePair.close();
        domain.gone();
    }
}
