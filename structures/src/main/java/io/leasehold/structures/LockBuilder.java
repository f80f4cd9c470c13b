package io.leasehold.structures;

import io.leasehold.structures.internal.client.type.HandleSettings;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;

/// Opens a [RemoteLock] of a [Leasehold] client. Not thread-safe.
public final class LockBuilder {
    static final HandleSettings DEFAULTS = HandleSettings.of("LockBuilder.timeout");

    private final Leasehold client;
    private final String name;
    private HandleSettings settings = DEFAULTS;
    private boolean endsWithThread;

    LockBuilder(Leasehold client, String name) {
        this.client = client;
        this.name = Objects.requireNonNull(name, "name");
    }

    /// Sets how long an acquisition waits for an unreachable node or majority; the default is 10 s. It limits neither a hold nor the wait
    /// for another holder, for which there is [RemoteLock#tryLock(long, java.util.concurrent.TimeUnit)].
    ///
    /// @throws IllegalArgumentException if it is not positive
    public LockBuilder timeout(Duration limit) {
        settings = settings.withTimeout(limit);
        return this;
    }

    /// Has the client release the lock within about a second if the thread that holds it ends, which completes [RemoteLock#whenLost()].
    /// Without this the lock stays held, as the JDK's do, since what it guards may be half changed. The client logs a warning either way.
    public LockBuilder releaseWhenThreadEnds() {
        endsWithThread = true;
        return this;
    }

    /// Returns a new handle, without asking a node. It excludes all other handles of the name, even in one thread. The client closes it
    /// unless the caller does so first.
    ///
    /// @throws IllegalArgumentException if the name is empty
    public RemoteLock open() {
        return client.own(new RemoteLock(client.opener, name, InstantSource.system(), settings.timeout(), false, endsWithThread));
    }
}
