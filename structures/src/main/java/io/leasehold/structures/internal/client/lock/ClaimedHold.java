package io.leasehold.structures.internal.client.lock;

import io.leasehold.structures.internal.client.holds.Hold;
import io.leasehold.structures.internal.client.holds.NodeHold;
import java.util.concurrent.CompletableFuture;

/// Represents a hold in the machine of a volatile node. Thread-safe.
record ClaimedHold(Hold claim, NodeArbiter arbiter, boolean hasFoundNodeAlone) implements NodeHold {
    @Override
    public long token() {
        return claim.token();
    }

    @Override
    public boolean isKept() {
        return claim.isKept();
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return claim.whenLost();
    }

    @Override
    public void lose() {
        claim.lose();
    }

    @Override
    public boolean end() {
        return claim.end();
    }

    @Override
    public Runnable whenAmongPeers(Runnable action) {
        return arbiter.whenAmongPeers(action);
    }
}
