package io.leasehold.structures.internal.client.handle;

import com.google.common.base.Preconditions;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.HeapKind;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.internal.client.memory.LeasedMemory;
import io.leasehold.structures.internal.client.memory.SpreadMemory;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Carries the calls of one attachment to the structure's `Service` at the node. Thread-safe.
///
/// An attachment chooses its path once: by default it calls wherever its session has a stream. A call that fails without effect is left to
/// the one-sided engine, which waits, sweeps and reports. The exception is the [required][#required] link of a structure that only the node
/// writes.
public final class CallLink {
    private static final System.Logger LOG = System.getLogger(CallLink.class.getName());
    private static final int OPERATIONS_AFTER_DECLINE = 16;
    private static final int OPERATIONS_AFTER_REFUSAL = 256;
    /// Others may take the memory that a call has waited for. After so many losses the caller allocates it.
    private static final int MEMORY_WAITS_MAX = 4;
    /// An update is preceded by a question if the node has not been heard for so long. A writer sends a heartbeat every 250 ms.
    private static final long SILENCE_NANOS_MAX = 750_000_000;
    /// A 0.2.0 node tries an operation for a second, and may wait for memory besides.
    static final Duration CALL_TIMEOUT = Duration.ofSeconds(4);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);
    private static final long REPEAT_PAUSE_MIN_NANOS = 100_000;
    private static final long REPEAT_PAUSE_MAX_NANOS = 50_000_000;

    private final AccessPath path;
    private final byte[] description;
    private final TimeLimit timeout;
    private final boolean isRequired;
    /// `null` if the attachment makes no calls.
    private final @Nullable Route route;

    /// Creates a link; it does not ask the node.
    ///
    /// @param timeout of the handle
    /// @throws IllegalArgumentException if `path` forces calls that this memory cannot make
    public CallLink(Memory memory, AccessPath path, byte[] description, TimeLimit timeout) {
        this(memory, path, description, timeout, false);
    }

    private CallLink(Memory memory, AccessPath path, byte[] description, TimeLimit timeout, boolean isRequired) {
        this.isRequired = isRequired;
        this.path = path;
        this.description = description;
        this.timeout = timeout;
        ResidentCaller caller = isRequired || path != AccessPath.ONE_SIDED ? callerOf(memory) : null;
        if (caller == null && isForced()) {
            throw new IllegalArgumentException("AccessPath.CALLS needs Protection.STRUCTURE and a node that is newer than 0.1.0. In a "
                    + "cluster it needs nodes that are newer than 0.2.0, and a map must be partitioned");
        }
        route = caller != null && (isRequired || isForced() || caller.hasStream()) ? new Route((LeasedMemory) memory, caller) : null;
    }

    static @Nullable ResidentCaller callerOf(Memory memory) {
        return memory instanceof LeasedMemory leased ? leased.caller() : null;
    }

    /// The memory to call of a structure that may spread over a cluster: that of its root. The engine there declines whatever leads to
    /// another node, which a 0.2.0 node would not do.
    public static Memory homeOf(Memory memory) {
        if (!(memory instanceof SpreadMemory spread)) {
            return memory;
        }
        ResidentCaller caller = spread.home().caller();
        return caller != null && caller.hasEngine() ? spread.home() : spread;
    }

    /// Creates a link that calls on every fabric. `readPath` decides only what [#isReady] says.
    ///
    /// @throws IllegalArgumentException as [#requireEngine] does
    public static CallLink required(Memory memory, AccessPath readPath, byte[] description, TimeLimit timeout) {
        requireEngine(memory);
        return new CallLink(memory, readPath, description, timeout, true);
    }

    /// Throws [IllegalArgumentException] unless the node can run all operations on `memory`.
    public static void requireEngine(Memory memory) {
        ResidentCaller caller = callerOf(memory);
        Preconditions.checkArgument(caller != null && caller.hasEngine(), "only the node writes this structure, so it needs"
                + " Protection.STRUCTURE and nodes that are newer than 0.2.0. In a cluster a map must be partitioned");
    }

    /// The link of the next attachment.
    public CallLink on(Memory memory) {
        return new CallLink(memory, path, description, timeout, isRequired);
    }

    public boolean isForced() {
        return path == AccessPath.CALLS;
    }

    /// Whether the attachment ever calls, and its node knows the operations that 0.2.0 lacks.
    public boolean hasEngine() {
        return route != null && route.hasEngine;
    }

    /// Whether the attachment ever calls, and its node knows the operations that 0.3.0 lacks.
    public boolean isCurrent() {
        return route != null && route.caller.isCurrent();
    }

    /// Whether the attachment ever calls, and its node knows the operations that 0.4.0 lacks.
    public boolean isComplete() {
        return route != null && route.isComplete;
    }

    /// Whether calls are the attachment's path.
    public boolean isChosen() {
        return route != null && route.isChosen;
    }

    static boolean isChosen(AccessPath path, ResidentCaller caller) {
        return path == AccessPath.CALLS || (path == AccessPath.AUTOMATIC && caller.hasStream());
    }

    /// The way to the root on the attachment's path.
    public RootCalls root() {
        return route == null ? RootCalls.NONE : RootCalls.of(route.memory, path);
    }

    /// Whether the node has a handle for the attachment now.
    public boolean isOpen() {
        return route != null && route.handle.get() != 0;
    }

    /// Counts operations, and returns whether they should be called.
    public boolean isReady(boolean writes, int operations) {
        return route != null && route.isChosen && route.isReady(writes, operations);
    }

    /// A request that has room for its header before the position, and for `bytes` of operations behind it.
    public static ByteBuffer newRequest(boolean isUpdate, int bytes) {
        return ByteBuffer.allocate(StructureCalls.headerBytes(isUpdate) + bytes).position(StructureCalls.headerBytes(isUpdate));
    }

    /// As [#newRequest], for one that may be long. Its sender has to fill all of it, and should [#recycle] it.
    public ByteBuffer newLongRequest(boolean isUpdate, int bytes) {
        int lengthBytes = StructureCalls.headerBytes(isUpdate) + bytes;
        return ByteBuffer.wrap(Objects.requireNonNull(route).caller.spare().take(lengthBytes), StructureCalls.headerBytes(isUpdate), bytes);
    }

    /// Takes back a request that has its results, or results of which nothing is kept.
    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    public void recycle(ByteBuffer message) {
        Objects.requireNonNull(route).caller.spare().give(message.array());
    }

    /// Has the node run the operations of a [#newRequest], after [#isReady].
    ///
    /// @return the results; `null` if the operations had no effect, and the caller has to run them
    /// @throws OutcomeUnknownException if they may have taken effect
    public @Nullable ByteBuffer call(ByteBuffer request, boolean isUpdate) {
        return route == null ? null : route.call(request, isUpdate ? StructureCalls.UPDATE : StructureCalls.QUERY);
    }

    /// As [#call] for an update. If the engine lacks memory for it, this waits at the node as an allocation would, and calls again.
    ///
    /// @throws CapacityException if the node is full; the operations have had no effect
    public @Nullable ByteBuffer callForMemory(ByteBuffer request) {
        Route own = Objects.requireNonNull(route);
        ByteBuffer response = own.respond(request, StructureCalls.UPDATE);
        for (int waits = 0; waits < MEMORY_WAITS_MAX && own.tryAwaitMemory(response); waits++) {
            response = own.respond(request, StructureCalls.UPDATE);
        }
        return Route.resultsOf(response);
    }

    /// As [#newRequest] for an update that a [complete][#isComplete] node may hold back for so long, until it would have an effect.
    public static ByteBuffer newWait(long holdNanos, int bytes) {
        return newRequest(true, Integer.BYTES + bytes).putInt((int) TimeUnit.NANOSECONDS.toMicros(holdNanos));
    }

    /// As [#call], for a [#newWait].
    public @Nullable ByteBuffer callToWait(ByteBuffer request) {
        return Objects.requireNonNull(route).call(request, StructureCalls.WAIT);
    }

    /// Throws what an update would if the principal may not write, before a query that stands in for one.
    public void prepareUpdate() {
        Objects.requireNonNull(route).memory.prepareUpdate();
    }

    /// Has the node open a handle for a required link, in place of [#isReady], and returns whether there is one.
    public boolean open() {
        return Objects.requireNonNull(route).openNow(true);
    }

    /// As [#call] on a required link, again and again until the node has run the operations or the handle's timeout has passed.
    public ByteBuffer insist(String what, ByteBuffer request, boolean isUpdate) {
        return insist(() -> what, () -> call(request, isUpdate), _ -> { });
    }

    /// Returns the first result of a call on a required link that is not `null`.
    ///
    /// @param mending runs between two attempts
    public <T> T insist(Supplier<String> what, Supplier<@Nullable T> attempt, Consumer<RetryDeadline> mending) {
        RetryDeadline deadline = null;
        for (int declines = 0;; declines++) {
            T result = open() ? attempt.get() : null;
            if (result != null) {
                return result;
            }
            deadline = deadline != null ? deadline : timeout.start(Objects.requireNonNull(route).memory, what.get());
            afterDecline(declines, deadline);
            mending.accept(deadline);
        }
    }

    /// A one-sided read reports an outage, a destroy or a refusal as all structures do.
    private void afterDecline(int declines, RetryDeadline deadline) {
        Memory memory = Objects.requireNonNull(route).memory;
        // A pause of this process or of the node must not use up the last attempt.
        boolean isOver = deadline.isOver();
        try (Access access = memory.access()) {
            long _ = access.readWordNow(memory.root());
        } catch (StaleAccess _) {
            // The next read has a new lease.
        }
        if (isOver) {
            throw deadline.conflict("the node has not run it", new Declined("all " + (declines + 1) + " attempts were declined or lost"));
        }
        memory.backOff(declines, REPEAT_PAUSE_MIN_NANOS, REPEAT_PAUSE_MAX_NANOS);
    }

    /// The `Access.since()` from which the client may rely on the addresses that a call returns which it makes now.
    public long since() {
        return route == null ? 0 : route.memory.grants();
    }

    /// Leaves the next operations to the one-sided engine, since the node has declined some and is likely to go on doing so.
    public void backOff() {
        if (route != null) {
            route.skipped.set(OPERATIONS_AFTER_DECLINE);
        }
    }

    /// Closes the node's handle, so that the engine can give back its memory.
    public void close() {
        if (route != null) {
            route.closeHandle();
        }
    }

    private final class Route {
        final LeasedMemory memory;
        final ResidentCaller caller;
        final boolean hasEngine;
        final boolean isComplete;
        final boolean isChosen;
        /// How many operations are still to run one-sidedly.
        final AtomicInteger skipped = new AtomicInteger();
        /// The node's number for the handle; 0 for none.
        final AtomicLong handle = new AtomicLong();
        final Semaphore opening = new Semaphore(1);
        final CallLanes lanes = new CallLanes();
        /// When the node has last responded to the question whether it runs, by the memory's clock.
        volatile long probedNanos;

        Route(LeasedMemory memory, ResidentCaller caller) {
            this.memory = memory;
            this.caller = caller;
            hasEngine = caller.hasEngine();
            isComplete = caller.isComplete();
            isChosen = CallLink.isChosen(path, caller);
            probedNanos = memory.clock().getAsLong() - SILENCE_NANOS_MAX;
        }

        boolean isReady(boolean writes, int operations) {
            if (!isForced() && skipped.get() > 0 && skipped.addAndGet(-operations) >= 0) {
                return false;
            }
            return (isComplete && !writes) || openNow(isForced());
        }

        /// @param insists whether to ask even if another thread has just done so in vain
        boolean openNow(boolean insists) {
            if (handle.get() == 0) {
                opening.acquireUninterruptibly();
                try {
                    if (insists || skipped.get() <= 0) {
                        open();
                    }
                } finally {
                    opening.release();
                }
            }
            return handle.get() != 0;
        }

        private void open() {
            try {
                if (handle.get() == 0) {
                    skipped.set(0);
                    ByteBuffer request = ByteBuffer.allocate(2 + description.length).put(StructureCalls.VERSION).put(StructureCalls.OPEN)
                            .put(description);
                    ByteBuffer response = caller.callEngine(StructureCalls.PROVIDER, request, false, CALL_TIMEOUT);
                    if (statusOf(response) == StructureCalls.DONE) {
                        handle.set(response.getLong(1));
                    } else {
                        skipped.set(OPERATIONS_AFTER_REFUSAL);
                    }
                }
            } catch (LeaseException e) {
                LOG.log(Level.DEBUG, "the node did not open a handle, so operations stay one-sided for now", e);
                skipped.set(OPERATIONS_AFTER_REFUSAL);
            }
        }

        private static byte statusOf(ByteBuffer response) {
            return response.limit() == 0 ? StructureCalls.NO_HANDLE : response.get(0);
        }

        void closeHandle() {
            long number = handle.getAndSet(0);
            if (number != 0 && memory.isConnected()) {
                try {
                    ByteBuffer request = newRequest(false, 0).rewind().put(StructureCalls.VERSION).put(StructureCalls.CLOSE)
                            .putLong(number);
                    caller.callEngine(StructureCalls.PROVIDER, request, false, CLOSE_TIMEOUT);
                } catch (LeaseException e) {
                    LOG.log(Level.DEBUG, "the node keeps a handle until the session ends", e);
                }
            }
        }

        @Nullable ByteBuffer call(ByteBuffer request, byte type) {
            return resultsOf(respond(request, type));
        }

        static @Nullable ByteBuffer resultsOf(ByteBuffer response) {
            return statusOf(response) == StructureCalls.DONE ? response.position(1) : null;
        }

        private static ByteBuffer declined() {
            return ByteBuffer.allocate(1).put(StructureCalls.DECLINED);
        }

        /// Returns whether the engine has lacked memory, which the node has now.
        boolean tryAwaitMemory(ByteBuffer response) {
            if (statusOf(response) != StructureCalls.DECLINED || response.limit() == 1) {
                return false;
            }
            memory.rootHeap().awaitMemory(response.get(1) != 0 ? HeapKind.INDEX : HeapKind.DATA, response.getInt(2));
            return true;
        }

        ByteBuffer respond(ByteBuffer request, byte type) {
            if (type != StructureCalls.QUERY) {
                memory.prepareUpdate();
                if (caller.silenceNanos() > SILENCE_NANOS_MAX && !isResponding()) {
                    return declined();
                }
            }
            long number = handle.get();
            request.rewind().put(StructureCalls.VERSION).put(type).putLong(number);
            ByteBuffer response = type == StructureCalls.QUERY ? exchange(request) : update(request);
            byte status = statusOf(response);
            if (status == StructureCalls.DONE) {
                return response;
            }
            if (status == StructureCalls.IN_DOUBT) {
                throw OutcomeUnknownException.of("the node cannot tell whether the operation took effect: read first", null);
            }
            if (status == StructureCalls.NO_HANDLE) {
                handle.compareAndSet(number, 0);
            }
            if (!isComplete || status == StructureCalls.NO_HANDLE) {
                backOff();
            }
            return response;
        }

        /// Some way into an outage, or after a pause of this process, an update thus fails without effect instead of being in doubt.
        private boolean isResponding() {
            long nowNanos = memory.clock().getAsLong();
            if (nowNanos - probedNanos < SILENCE_NANOS_MAX) {
                return true;
            }
            try {
                ByteBuffer _ = caller.callEngine(StructureCalls.PROVIDER, ByteBuffer.allocate(1).put(StructureCalls.VERSION), false,
                        CALL_TIMEOUT);
                probedNanos = nowNanos;
                return true;
            } catch (LeaseException _) {
                backOff();
                return false;
            }
        }

        private ByteBuffer update(ByteBuffer request) {
            CallLanes.Lane lane = lanes.take();
            try {
                return exchange(lane.stamp(request));
            } finally {
                lanes.give(lane);
            }
        }

        private ByteBuffer send(ByteBuffer request) {
            return request.get(1) == StructureCalls.WAIT ? caller.callEngineToWait(StructureCalls.PROVIDER, request, CALL_TIMEOUT)
                    : caller.callEngine(StructureCalls.PROVIDER, request, request.get(1) == StructureCalls.UPDATE, CALL_TIMEOUT);
        }

        private ByteBuffer exchange(ByteBuffer request) {
            try {
                return send(request);
            } catch (OutcomeUnknownException e) {
                return repeat(request, e);
            } catch (LeaseException _) {
                backOff();
                return declined();
            }
        }

        /// Sends an update again until the node says what became of it, as long as the session lives.
        private ByteBuffer repeat(ByteBuffer request, OutcomeUnknownException lost) {
            RetryDeadline deadline = timeout.start(memory, "a call");
            int attempts = 0;
            do {
                try {
                    ByteBuffer response = send(request);
                    if (statusOf(response) == StructureCalls.NO_HANDLE) {
                        break;
                    }
                    return response;
                } catch (NodeUnavailableException | OutcomeUnknownException | CapacityException _) {
                    memory.backOff(attempts++, REPEAT_PAUSE_MIN_NANOS, REPEAT_PAUSE_MAX_NANOS);
                } catch (LeaseException e) {
                    lost.addSuppressed(e);
                    break;
                }
            } while (memory.isConnected() && !deadline.isOver());
            throw lost;
        }
    }
}
