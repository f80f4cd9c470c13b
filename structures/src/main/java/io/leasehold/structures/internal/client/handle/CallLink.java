package io.leasehold.structures.internal.client.handle;

import com.google.common.base.Preconditions;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.internal.client.memory.LeasedMemory;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.Pool;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Carries the calls of one attachment to the structure's `Service` at the node. Thread-safe.
///
/// By default a handle calls wherever its session has a stream, except that over shared memory a handle that only reads single keys
/// does so one-sidedly. A call is only a shortcut: whatever fails without effect is left to the one-sided engine, which waits, sweeps and
/// reports. The exception is the [required][#required] link of a structure that only the node writes.
public final class CallLink {
    private static final System.Logger LOG = System.getLogger(CallLink.class.getName());
    private static final int OPERATIONS_AFTER_DECLINE = 16;
    private static final int OPERATIONS_AFTER_REFUSAL = 256;
    /// Over shared memory so many reads after a write are calls too. Mixing the two paths would keep two threads of the node polling.
    private static final int READS_AFTER_WRITE = 64;
    /// A 0.2.0 node tries an operation for a second, and may wait for memory besides.
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(4);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);
    private static final long REPEAT_PAUSE_MIN_NANOS = 100_000;
    private static final long REPEAT_PAUSE_MAX_NANOS = 50_000_000;

    private final AccessPath path;
    private final byte[] description;
    private final TimeLimit timeout;
    private final boolean isRequired;
    /// `null` if the attachment makes no calls.
    private final @Nullable Route route;

    private static final class Lane {
        final int number;
        long sequence;

        Lane(int number) {
            this.number = number;
        }
    }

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

    private static @Nullable ResidentCaller callerOf(Memory memory) {
        return memory instanceof LeasedMemory leased ? leased.caller() : null;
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

    /// Whether the node has a handle for the attachment now.
    public boolean isOpen() {
        return route != null && route.handle.get() != 0;
    }

    /// Counts operations, and returns whether they should be called.
    public boolean isReady(boolean writes, int operations) {
        return route != null && route.isShortcut && route.isReady(writes, operations);
    }

    /// A request that has room for its header before the position, and for `bytes` of operations behind it.
    public static ByteBuffer newRequest(boolean isUpdate, int bytes) {
        return ByteBuffer.allocate(StructureCalls.headerBytes(isUpdate) + bytes).position(StructureCalls.headerBytes(isUpdate));
    }

    /// Has the node run the operations of a [#newRequest], after [#isReady].
    ///
    /// @return the results; `null` if the operations had no effect, and the caller has to run them
    /// @throws OutcomeUnknownException if they may have taken effect
    public @Nullable ByteBuffer call(ByteBuffer request, boolean isUpdate) {
        return route == null ? null : route.call(request, isUpdate);
    }

    /// Has the node open a handle for a required link, in place of [#isReady], and returns whether there is one.
    public boolean open() {
        return Objects.requireNonNull(route).openNow();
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

    /// Leaves the next operations to the one-sided engine, since the node has declined some.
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
        final boolean isShortcut;
        final boolean callsAllReads;
        /// How many operations are still to run one-sidedly.
        final AtomicInteger skipped = new AtomicInteger();
        /// The node's number for the handle; 0 for none.
        final AtomicLong handle = new AtomicLong();
        final Semaphore opening = new Semaphore(1);
        final Pool<Lane> freeLanes = new Pool<>(StructureCalls.LANES);
        final AtomicInteger lanes = new AtomicInteger();
        /// Threads may overwrite each other's updates, which only moves a change of path.
        int readsLeft;
        /// Whether it has not yet tried a call, for which the session may have to connect.
        volatile boolean awaitsStream = true;

        Route(LeasedMemory memory, ResidentCaller caller) {
            this.memory = memory;
            this.caller = caller;
            hasEngine = caller.hasEngine();
            isShortcut = isForced() || (path == AccessPath.AUTOMATIC && caller.hasStream());
            callsAllReads = isForced() || memory.rootHeap().prefersCalls();
        }

        boolean isReady(boolean writes, int operations) {
            if (!callsAllReads) {
                if (!writes && operations == 1 && readsLeft <= 0) {
                    return false;
                }
                readsLeft = writes ? READS_AFTER_WRITE : Math.max(0, readsLeft - operations);
            }
            if (!isForced() && (awaitsStream ? !caller.isWorthTheStream(operations)
                    : skipped.get() > 0 && skipped.addAndGet(-operations) >= 0)) {
                return false;
            }
            if (handle.get() == 0 && !isForced() && opening.tryAcquire()) {
                open();
            }
            return isForced() ? openNow() : handle.get() != 0;
        }

        boolean openNow() {
            if (handle.get() == 0) {
                opening.acquireUninterruptibly();
                open();
            }
            return handle.get() != 0;
        }

        private void open() {
            try {
                if (handle.get() == 0) {
                    awaitsStream = false;
                    skipped.set(0);
                    byte[] request = ByteBuffer.allocate(2 + description.length).put(StructureCalls.VERSION).put(StructureCalls.OPEN)
                            .put(description).array();
                    byte[] response = caller.callEngine(StructureCalls.PROVIDER, request, false, CALL_TIMEOUT);
                    if (statusOf(response) == StructureCalls.DONE) {
                        handle.set(ByteBuffer.wrap(response).getLong(1));
                    } else {
                        skipped.set(OPERATIONS_AFTER_REFUSAL);
                    }
                }
            } catch (LeaseException e) {
                LOG.log(Level.DEBUG, "the node did not open a handle, so operations stay one-sided for now", e);
                skipped.set(OPERATIONS_AFTER_REFUSAL);
            } finally {
                opening.release();
            }
        }

        private static byte statusOf(byte[] response) {
            return response.length == 0 ? StructureCalls.NO_HANDLE : response[0];
        }

        void closeHandle() {
            long number = handle.getAndSet(0);
            if (number != 0 && memory.isConnected()) {
                try {
                    byte[] request = newRequest(false, 0).rewind().put(StructureCalls.VERSION).put(StructureCalls.CLOSE).putLong(number)
                            .array();
                    caller.callEngine(StructureCalls.PROVIDER, request, false, CLOSE_TIMEOUT);
                } catch (LeaseException e) {
                    LOG.log(Level.DEBUG, "the node keeps a handle until the session ends", e);
                }
            }
        }

        @Nullable ByteBuffer call(ByteBuffer request, boolean isUpdate) {
            memory.prepareCall(isUpdate);
            long number = handle.get();
            request.rewind().put(StructureCalls.VERSION).put(isUpdate ? StructureCalls.UPDATE : StructureCalls.QUERY).putLong(number);
            byte[] response = isUpdate ? update(request) : exchange(StructureCalls.arrayOf(request), false);
            byte status = statusOf(response);
            if (status == StructureCalls.DONE) {
                return ByteBuffer.wrap(response).position(1);
            }
            if (status == StructureCalls.IN_DOUBT) {
                throw OutcomeUnknownException.of("the node cannot tell whether the operation took effect: read first", null);
            }
            if (status == StructureCalls.NO_HANDLE) {
                handle.compareAndSet(number, 0);
            }
            backOff();
            return null;
        }

        private byte[] update(ByteBuffer request) {
            Lane lane = freeLanes.take();
            if (lane == null) {
                int number = lanes.getAndUpdate(count -> Math.min(StructureCalls.LANES, count + 1));
                if (number == StructureCalls.LANES) {
                    return new byte[] {StructureCalls.DECLINED};
                }
                lane = new Lane(number);
            }
            try {
                return exchange(StructureCalls.arrayOf(request.put((byte) lane.number).putLong(++lane.sequence)), true);
            } finally {
                while (!freeLanes.give(lane)) {
                    // There is a place for each lane, but others have moved during the search.
                    Thread.onSpinWait();
                }
            }
        }

        private byte[] send(byte[] request, boolean isUpdate) {
            return caller.callEngine(StructureCalls.PROVIDER, request, isUpdate, CALL_TIMEOUT);
        }

        private byte[] exchange(byte[] request, boolean isUpdate) {
            try {
                return send(request, isUpdate);
            } catch (OutcomeUnknownException e) {
                return repeat(request, e);
            } catch (LeaseException _) {
                return new byte[] {StructureCalls.DECLINED};
            }
        }

        /// Sends an update again until the node says what became of it, as long as the session lives.
        private byte[] repeat(byte[] request, OutcomeUnknownException lost) {
            RetryDeadline deadline = timeout.start(memory, "a call");
            int attempts = 0;
            do {
                try {
                    byte[] response = send(request, true);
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
