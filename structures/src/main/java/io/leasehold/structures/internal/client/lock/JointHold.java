package io.leasehold.structures.internal.client.lock;

import io.leasehold.structures.internal.client.holds.Hold;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Keeps a hold on a volatile cluster's lock, and on one node's own lock of the same name. Thread-safe.
///
/// A client with one address takes only the node's lock if it is of an earlier release, or while the node knows of no cluster. Whoever may
/// meet such a client takes both, and loses its hold with either.
public final class JointHold implements Hold {
    private final Hold atNode;
    private final Hold inCluster;

    private JointHold(Hold atNode, Hold inCluster) {
        this.atNode = atNode;
        this.inCluster = inCluster;
    }

    /// Attempts the cluster's lock while the caller holds the node's lock. If the attempt fails, it releases the node's lock.
    public static Optional<Hold> begin(Hold atNode, Supplier<Optional<? extends Hold>> attempt) {
        Optional<? extends Hold> inCluster = Optional.empty();
        try {
            inCluster = attempt.get();
        } finally {
            if (inCluster.isEmpty()) {
                atNode.end();
            }
        }
        return inCluster.map(other -> {
            CompletableFuture<Void> _ = atNode.whenLost().thenRun(other::lose);
            CompletableFuture<Void> _ = other.whenLost().thenRun(atNode::lose);
            return new JointHold(atNode, other);
        });
    }

    @Override
    public long token() {
        return inCluster.token();
    }

    @Override
    public boolean isKept() {
        return atNode.isKept() && inCluster.isKept();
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
        return atNode.end() && wasKept;
    }
}
