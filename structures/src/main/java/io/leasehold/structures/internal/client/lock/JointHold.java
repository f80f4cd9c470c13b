package io.leasehold.structures.internal.client.lock;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Keeps the hold of a client that has named one node of a volatile cluster. Thread-safe.
///
/// Clients with a list take the cluster's lock, and released clients with that one address take the node's own lock of the same name. A
/// lock has no lasting trace by which to tell which of them is in use, so this client takes both.
public final class JointHold implements Hold {
    private final Hold atNode;
    private final Hold inCluster;

    private JointHold(Hold atNode, Hold inCluster) {
        this.atNode = atNode;
        this.inCluster = inCluster;
    }

    /// Adds the cluster's lock to the node's, or releases that.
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
