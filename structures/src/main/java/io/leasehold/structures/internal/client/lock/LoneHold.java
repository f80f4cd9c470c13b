package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.client.async.HoldTimer;
import io.leasehold.structures.internal.client.holds.Hold;
import io.leasehold.structures.internal.client.holds.NodeHold;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps a hold that began while its node knew of no cluster. Thread-safe.
///
/// Not every client of the node's later cluster asks that node: its list may lack it, or it may pass a silent one by. So the holder takes
/// the cluster's lock too as soon as it hears of the cluster, and loses its hold if it cannot.
final class LoneHold implements Hold {
    private static final System.Logger LOG = System.getLogger(LoneHold.class.getName());
    /// Until it has the cluster's lock the holder may have a rival, so it does not outwait an outage.
    private static final long JOIN_NANOS = 2_000_000_000L;

    private final Hold atNode;
    private volatile Runnable withdrawal = () -> { };
    private volatile @Nullable Hold inCluster;

    private LoneHold(Hold atNode) {
        this.atNode = atNode;
    }

    /// @param attempt takes the cluster's lock if that is free
    static Hold of(NodeHold atNode, Supplier<Optional<? extends Hold>> attempt) {
        LoneHold hold = new LoneHold(atNode);
        hold.withdrawal = atNode.whenAmongPeers(() -> hold.join(attempt));
        return hold;
    }

    private void join(Supplier<Optional<? extends Hold>> attempt) {
        Hold joined = null;
        Future<?> deadline = HoldTimer.after(JOIN_NANOS, atNode::lose);
        try {
            joined = attempt.get().orElse(null);
        } catch (LeaseException | IllegalStateException | IllegalArgumentException e) {
            LOG.log(System.Logger.Level.DEBUG, "the holder of a node's own lock cannot take its cluster's", e);
        } finally {
            deadline.cancel(false);
        }
        if (joined == null) {
            atNode.lose();
            return;
        }
        inCluster = joined;
        CompletableFuture<Void> _ = atNode.whenLost().thenRun(joined::lose);
        CompletableFuture<Void> _ = joined.whenLost().thenRun(atNode::lose);
        // The program may have unlocked before it could see this hold.
        if (!atNode.isKept()) {
            joined.lose();
        }
    }

    @Override
    public long token() {
        return atNode.token();
    }

    @Override
    public boolean isKept() {
        Hold joined = inCluster;
        return atNode.isKept() && (joined == null || joined.isKept());
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return atNode.whenLost();
    }

    @Override
    public void lose() {
        withdrawal.run();
        atNode.lose();
        Optional.ofNullable(inCluster).ifPresent(Hold::lose);
    }

    @Override
    public boolean end() {
        withdrawal.run();
        Hold joined = inCluster;
        boolean wasKept = joined == null || joined.end();
        wasKept &= atNode.end();
        if (joined == null) {
            Optional.ofNullable(inCluster).ifPresent(Hold::lose);
        }
        return wasKept;
    }
}
