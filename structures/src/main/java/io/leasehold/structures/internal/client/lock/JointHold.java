package io.leasehold.structures.internal.client.lock;

import io.leasehold.structures.internal.client.holds.Hold;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Keeps a hold on a volatile cluster's lock, and on one node's own lock of the same name. Thread-safe.
///
/// A client with one address takes only the node's lock if it is of an earlier release, or while the node knows of no cluster. Whoever may
/// meet such a client takes both.
public final class JointHold implements Hold {
    private final Hold atNode;
    private final Hold inCluster;
    private final boolean needsNode;

    private JointHold(Hold atNode, Hold inCluster, boolean needsNode) {
        this.atNode = atNode;
        this.inCluster = inCluster;
        this.needsNode = needsNode;
    }

    /// Attempts the cluster's lock while the caller holds the node's lock. If the attempt fails, it releases the node's lock.
    ///
    /// @param needsNode whether the hold is lost with the node's lock
    public static Optional<Hold> begin(Hold atNode, boolean needsNode, Supplier<Optional<? extends Hold>> attempt) {
        Optional<? extends Hold> inCluster = Optional.empty();
        try {
            inCluster = attempt.get();
        } finally {
            if (inCluster.isEmpty()) {
                atNode.end();
            }
        }
        return inCluster.map(other -> {
            if (needsNode) {
                CompletableFuture<Void> _ = atNode.whenLost().thenRun(other::lose);
            }
            CompletableFuture<Void> _ = other.whenLost().thenRun(atNode::lose);
            return new JointHold(atNode, other, needsNode);
        });
    }

    @Override
    public long token() {
        return inCluster.token();
    }

    @Override
    public boolean isKept() {
        return (!needsNode || atNode.isKept()) && inCluster.isKept();
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return inCluster.whenLost();
    }

    @Override
    public void lose() {
        inCluster.lose();
        atNode.lose();
    }

    @Override
    public boolean end() {
        boolean wasKept = inCluster.end();
        return (atNode.end() || !needsNode) && wasKept;
    }
}
