package io.leasehold.structures;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.client.type.HandleSettings;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import java.time.Duration;
import java.util.Objects;

/// Opens a [RemoteSemaphore] of a [Leasehold] client. Not thread-safe.
public final class SemaphoreBuilder {
    private final Leasehold client;
    private final String name;
    private HandleSettings settings = HandleSettings.of("SemaphoreBuilder.timeout");
    private int permits;

    SemaphoreBuilder(Leasehold client, String name) {
        this.client = client;
        this.name = Objects.requireNonNull(name, "name");
    }

    /// Sets how many permits may be held at once. The nodes store no count, so each handle must state one.
    ///
    /// @throws IllegalArgumentException unless it is 1 to 65,536
    public SemaphoreBuilder permits(int count) {
        Preconditions.checkArgument(count >= 1 && count <= HoldRequest.CLAIMS_MAX, "permits %s is outside 1 to %s", count,
                HoldRequest.CLAIMS_MAX);
        permits = count;
        return this;
    }

    /// As [LockBuilder#timeout].
    public SemaphoreBuilder timeout(Duration limit) {
        settings = settings.withTimeout(limit);
        return this;
    }

    /// Returns a new handle, without asking a node. The client closes it unless the caller does so first.
    ///
    /// @throws IllegalArgumentException unless the name has 1 to 200 bytes, and [#permits] was called
    public RemoteSemaphore open() {
        Preconditions.checkArgument(permits > 0, "say by permits(…) how many permits semaphore '%s' has", name);
        return client.own(new RemoteSemaphore(client.opener, name, permits, settings.timeout()));
    }
}
