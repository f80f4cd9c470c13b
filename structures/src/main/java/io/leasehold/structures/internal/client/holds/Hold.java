package io.leasehold.structures.internal.client.holds;

import java.util.concurrent.CompletableFuture;

/// Represents one client's hold on a lock, from its acquisition to its release or loss. Thread-safe.
public interface Hold {
    long token();

    /// Once this has returned false, it always does.
    boolean isKept();

    CompletableFuture<Void> whenLost();

    /// Gives the lock up as lost, unless the hold is over.
    void lose();

    /// Releases the lock, and returns whether it was kept until now.
    boolean end();
}
