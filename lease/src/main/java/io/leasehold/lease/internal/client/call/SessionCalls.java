package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.call.Caller;
import io.leasehold.lease.internal.client.control.CallbackQueue;
import io.leasehold.lease.internal.client.control.Connector;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.lease.internal.resident.LocalEngineRegistry.Entrance;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.lease.internal.time.SystemClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The ways on which a session calls its node. Each connects when it is first used. Thread-safe.
public final class SessionCalls {
    /// A session that is hardly used is done sooner without a further connection.
    private static final int OPERATIONS_BEFORE_STREAM = 16;

    private final Connector connector;
    private final CallChannel channel;
    private final CallStream stream;
    private final LongAdder directCalls = new LongAdder();
    private final AtomicLong deferred = new AtomicLong();

    /// Creates them.
    ///
    /// @param deadlines by when a request that is made now must have its response
    public SessionCalls(Connector connector, SessionState state, CallbackQueue callbacks, LongSupplier deadlines) {
        this.connector = connector;
        channel = new CallChannel(() -> connector.connectCalls(deadlines.getAsLong()), state, callbacks);
        stream = new CallStream(connector::connectStream, state, SystemClock.NANOS, connector.streamTimeout().toNanos());
    }

    /// The caller whose target is the heap or named memory with the id `allocation`.
    public Caller callerOf(long allocation, long nodeEpoch) {
        return new Target(allocation, connector.entrance(nodeEpoch));
    }

    /// How many calls the session has started.
    public long started() {
        return channel.started() + stream.started() + directCalls.sum();
    }

    /// Fails all calls and disconnects, without waiting. The session's state must say that it has ended.
    public void close() {
        channel.close();
        stream.close();
    }

    /// Whether a call may still use the session's device.
    public boolean isBusy() {
        return channel.isBusy();
    }

    private final class Target implements ResidentCaller {
        private final long allocation;
        private final @Nullable Entrance entrance;
        private final boolean hasStream = connector.hasStreams();

        Target(long allocation, @Nullable Entrance entrance) {
            this.allocation = allocation;
            this.entrance = entrance;
        }

        @Override
        public CompletableFuture<byte[]> query(String provider, byte[] request, Duration timeout) {
            return channel.start(allocation, provider, request, false, timeout);
        }

        @Override
        public CompletableFuture<byte[]> update(String provider, byte[] request, Duration timeout) {
            return channel.start(allocation, provider, request, true, timeout);
        }

        @Override
        public byte[] callAndWait(String provider, byte[] request, boolean isUpdate, Duration timeout) {
            return callAndWait(provider, request, isUpdate, timeout, () -> Duration.ZERO);
        }

        @Override
        public byte[] callAndWait(String provider, byte[] request, boolean isUpdate, Duration timeout, Supplier<Duration> extension) {
            return channel.callAndWait(allocation, provider, request, isUpdate, timeout, extension);
        }

        @Override
        public boolean hasEngine() {
            return connector.isOffered(Feature.RESIDENT);
        }

        @Override
        public boolean isCurrent() {
            return connector.isOffered(Feature.HEAP_USE);
        }

        @Override
        public boolean hasStream() {
            return hasStream;
        }

        @Override
        public boolean isWorthTheStream(int operations) {
            return stream.isConnected() || deferred.addAndGet(operations) > OPERATIONS_BEFORE_STREAM;
        }

        @Override
        public boolean visit(NoInline.Step<ResidentMemory, RuntimeException> work) {
            return entrance != null && entrance.visit(allocation, work);
        }

        @Override
        public byte[] callEngine(String provider, byte[] request, boolean isUpdate, Duration timeout) {
            if (hasStream) {
                return stream.call(allocation, request, isUpdate);
            }
            if (entrance == null) {
                return callAndWait(provider, request, isUpdate, timeout);
            }
            directCalls.increment();
            return entrance.call(allocation, request);
        }
    }
}
