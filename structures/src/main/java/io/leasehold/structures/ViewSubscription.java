package io.leasehold.structures;

import io.leasehold.structures.internal.client.lock.ViewFeed;

/// The registration of a listener for the views of a [RemoteElection]. Thread-safe.
public final class ViewSubscription implements AutoCloseable {
    private final ViewFeed.Reader reader;

    ViewSubscription(ViewFeed.Reader reader) {
        this.reader = reader;
    }

    /// Whether views may still come. None come once it or its handle is closed, or the principal may no longer read the election.
    public boolean isActive() {
        return reader.isActive();
    }

    /// Ends the subscription. It does not wait for a view that is being delivered.
    @Override
    public void close() {
        reader.close();
    }
}
