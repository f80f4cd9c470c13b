package io.leasehold.structures.internal.handle;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.call.Caller;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.internal.memory.Backoff;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.RetryBudget;
import io.leasehold.structures.internal.memory.leased.LeasedMemory;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The way of one attachment to its [Service] at the node. Thread-safe.
///
/// A call is only a shortcut. Whatever fails without effect is left to the one-sided engine, which waits, sweeps and reports as ever.
public final class CallLink {
    private static final System.Logger LOG = System.getLogger(CallLink.class.getName());
    /// A service costs the node about as much as this many operations save, so a handle that is hardly used opens none.
    private static final int OPERATIONS_BEFORE_OPEN = 16;
    private static final int OPERATIONS_AFTER_DECLINE = 256;
    /// Besides its own timeout, the node may wait for memory.
    private static final Duration NODE_TIME = StructureCalls.NODE_TIMEOUT.plusSeconds(3);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);
    private static final long REPEAT_PAUSE_MIN_NANOS = 100_000;
    private static final long REPEAT_PAUSE_MAX_NANOS = 50_000_000;
    private static final int HEADER_BYTES_MAX = 3 + 2 * Long.BYTES;

    private final AccessPath path;
    private final byte[] description;
    private final Duration timeout;
    /// `null` if the attachment makes no calls.
    private final @Nullable Route route;

    /// A response.
    ///
    /// @param since the `Access.since()` from which the client may rely on the addresses in it
    public record Response(ByteBuffer results, long since) {
    }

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
    public CallLink(Memory memory, AccessPath path, byte[] description, Duration timeout) {
        this.path = path;
        this.description = description;
        this.timeout = timeout;
        Caller caller = path != AccessPath.ONE_SIDED && memory instanceof LeasedMemory leased ? leased.caller(isForced()) : null;
        if (caller == null && isForced()) {
            throw new IllegalArgumentException("AccessPath.CALLS needs Protection.STRUCTURE and a single node that is newer than 0.1.0");
        }
        route = caller == null ? null : new Route((LeasedMemory) memory, caller);
    }

    /// The link of the next attachment.
    public CallLink on(Memory memory) {
        return new CallLink(memory, path, description, timeout);
    }

    /// Whether the attachment ever calls.
    public boolean isUsed() {
        return route != null;
    }

    public boolean isForced() {
        return path == AccessPath.CALLS;
    }

    /// Whether a call is in flight.
    public boolean isBusy() {
        return route != null && route.inFlight.get() > 0;
    }

    /// Whether an operation that would gain from a call should make one now. Unless calls are forced, it waits for nothing.
    public boolean isReady() {
        return route != null && route.isReady();
    }

    /// Has the node run `operations`, after [#isReady()].
    ///
    /// @return `null` if they had no effect, and the caller has to run them
    /// @throws OutcomeUnknownException if they may have taken effect
    public @Nullable Response call(byte[] operations, boolean isUpdate) {
        return route == null ? null : route.call(operations, isUpdate);
    }

    /// Leaves the next operations to the one-sided engine, since the node has declined some.
    public void backOff() {
        if (route != null) {
            route.skipped.set(OPERATIONS_AFTER_DECLINE);
        }
    }

    /// Closes the service, so that it gives back its leases and extents.
    public void close() {
        if (route != null) {
            route.isClosed = true;
            route.closeService();
        }
    }

    private final class Route {
        final LeasedMemory memory;
        final Caller caller;
        final AtomicInteger inFlight = new AtomicInteger();
        /// How many operations are still to run one-sidedly.
        final AtomicInteger skipped = new AtomicInteger(OPERATIONS_BEFORE_OPEN);
        /// The node's number for the service; 0 for none.
        final AtomicLong service = new AtomicLong();
        final Semaphore opening = new Semaphore(1);
        final Deque<Lane> freeLanes = new ConcurrentLinkedDeque<>();
        final AtomicInteger lanes = new AtomicInteger();
        volatile boolean isClosed;

        Route(LeasedMemory memory, Caller caller) {
            this.memory = memory;
            this.caller = caller;
        }

        boolean isReady() {
            if (!isForced() && skipped.get() > 0) {
                skipped.decrementAndGet();
                return false;
            }
            if (service.get() == 0 && isForced()) {
                opening.acquireUninterruptibly();
                open();
            } else if (service.get() == 0 && opening.tryAcquire()) {
                Thread.ofVirtual().name("leasehold-open-service").start(this::open);
            }
            return service.get() != 0;
        }

        private void open() {
            try {
                if (service.get() == 0) {
                    byte[] request = ByteBuffer.allocate(2 + description.length).put(StructureCalls.VERSION).put(StructureCalls.OPEN)
                            .put(description).array();
                    ByteBuffer response = ByteBuffer.wrap(caller.callAndWait(StructureCalls.PROVIDER, request, false, NODE_TIME));
                    if (response.get() == StructureCalls.DONE) {
                        service.set(response.getLong());
                    } else {
                        backOff();
                    }
                }
            } catch (LeaseException e) {
                LOG.log(Level.DEBUG, "the node did not open a service, so operations stay one-sided for now", e);
                backOff();
            } catch (IllegalArgumentException e) {
                // The node lacks the provider.
                if (isForced()) {
                    throw e;
                }
                skipped.set(Integer.MAX_VALUE);
            } finally {
                opening.release();
            }
            if (isClosed) {
                closeService();
            }
        }

        void closeService() {
            long number = service.getAndSet(0);
            if (number != 0 && memory.isConnected()) {
                try {
                    caller.callAndWait(StructureCalls.PROVIDER, request(StructureCalls.CLOSE, number, null, new byte[0]), false,
                            CLOSE_TIMEOUT);
                } catch (LeaseException e) {
                    LOG.log(Level.DEBUG, "the node keeps a service until the session ends", e);
                }
            }
        }

        @Nullable Response call(byte[] operations, boolean isUpdate) {
            memory.prepareCall(isUpdate);
            long number = service.get();
            Lane lane = isUpdate ? takeLane() : null;
            if (isUpdate && lane == null) {
                return null;
            }
            long since = memory.grants();
            inFlight.incrementAndGet();
            try {
                byte[] request = request(isUpdate ? StructureCalls.UPDATE : StructureCalls.QUERY, number, lane, operations);
                ByteBuffer response = exchange(request, isUpdate);
                byte status = response == null ? StructureCalls.DECLINED : response.get();
                if (response != null && status == StructureCalls.DONE) {
                    return new Response(response, since);
                }
                if (status == StructureCalls.IN_DOUBT) {
                    throw OutcomeUnknownException.of("the node cannot tell whether the operation took effect: read first", null);
                }
                if (status == StructureCalls.NO_HANDLE) {
                    service.compareAndSet(number, 0);
                }
                backOff();
                return null;
            } finally {
                inFlight.decrementAndGet();
                if (lane != null) {
                    freeLanes.addFirst(lane);
                }
            }
        }

        private @Nullable Lane takeLane() {
            Lane free = freeLanes.pollFirst();
            if (free != null) {
                return free;
            }
            int number = lanes.getAndUpdate(count -> Math.min(count + 1, StructureCalls.LANES));
            return number < StructureCalls.LANES ? new Lane(number) : null;
        }

        /// Returns `null` after a failure without effect.
        private @Nullable ByteBuffer exchange(byte[] request, boolean isUpdate) {
            try {
                return ByteBuffer.wrap(caller.callAndWait(StructureCalls.PROVIDER, request, isUpdate, NODE_TIME));
            } catch (OutcomeUnknownException e) {
                return repeat(request, e);
            } catch (LeaseException _) {
                return null;
            }
        }

        /// Sends an update again until the node says what became of it, as long as the session lives.
        private ByteBuffer repeat(byte[] request, OutcomeUnknownException lost) {
            RetryBudget budget = new RetryBudget(memory.clock(), "call", timeout);
            int attempts = 0;
            do {
                try {
                    byte[] response = caller.callAndWait(StructureCalls.PROVIDER, request, true, NODE_TIME);
                    if (response[0] == StructureCalls.NO_HANDLE) {
                        break;
                    }
                    return ByteBuffer.wrap(response);
                } catch (NodeUnavailableException | OutcomeUnknownException | CapacityException _) {
                    Outage.pause(Backoff.nanos(memory.random(), attempts++, REPEAT_PAUSE_MIN_NANOS, REPEAT_PAUSE_MAX_NANOS));
                } catch (LeaseException e) {
                    lost.addSuppressed(e);
                    break;
                }
            } while (memory.isConnected() && budget.remaining().isPositive());
            throw lost;
        }

        private static byte[] request(byte type, long service, @Nullable Lane lane, byte[] operations) {
            int headerBytes = lane == null ? 2 + Long.BYTES : HEADER_BYTES_MAX;
            ByteBuffer request = ByteBuffer.allocate(headerBytes + operations.length);
            request.put(StructureCalls.VERSION).put(type).putLong(service);
            if (lane != null) {
                request.put((byte) lane.number).putLong(++lane.sequence);
            }
            return request.put(operations).array();
        }
    }
}
