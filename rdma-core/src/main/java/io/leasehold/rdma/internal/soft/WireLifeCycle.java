package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.AsyncEvent;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.WorkCompletionStatus;
import io.leasehold.rdma.internal.NicClock;
import java.io.IOException;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The life cycle of a [RemoteWire], whatever carries its frames: starts the wire's thread, fails requests, ends the connection once,
/// and releases its resources.
///
/// Posters and pollers hold locks, so they must not run handlers or end the connection. They defer that work here, and the wire's thread
/// does it. A caller that defers work wakes the thread afterwards; the thread announces that it will sleep before it asks [#isIdle()].
/// One of the two therefore sees the other's write.
final class WireLifeCycle {
    /// How long the thread waits before it releases the resources of a failed queue pair that is not being closed. Releasing occupies a
    /// processor for several round trips, just when the owner fails over to another queue pair.
    private static final long RELEASE_DELAY_NANOS = 1_000_000;
    private static final long WAKE_INTERVAL_NANOS = 1_000_000;

    private static final VarHandle ENDED =
            ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "ended", VarHandle.class, WireLifeCycle.class, boolean.class);
    private static final VarHandle IN_FLIGHT =
            ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "inFlight", VarHandle.class, WireLifeCycle.class, boolean.class);

    private final RemoteWire wire;
    private final WorkQueues own;
    private final FrameRequester requester;
    private final QueuePairAddress peer;
    private final System.Logger log;
    private final String name;
    private final boolean isInLoop;
    private final CountDownLatch released = new CountDownLatch(1);
    private final CountDownLatch finished = new CountDownLatch(1);
    // These are fields so that checking the timeouts allocates nothing.
    private final BooleanSupplier responseIsOverdue;
    private final BooleanSupplier receiveIsOverdue;

    /// A wire in a loop has one only while it ends.
    private volatile @Nullable Thread thread;
    private volatile boolean ended;
    private volatile boolean inFlight;

    // Work that was deferred to the thread.
    private volatile int effects;
    private volatile boolean notificationDue;
    private volatile @Nullable Throwable failure;

    // Only the thread uses this.
    private long checkedNanos;

    /// Calls nothing of `wire`, which may still be under construction.
    ///
    /// @param isInLoop whether a [WireLoop] serves the wire, which calls [#leftLoop()] in the end
    WireLifeCycle(RemoteWire wire, WorkQueues own, FrameRequester requester, QueuePairAddress peer, System.Logger log,
            boolean isInLoop) {
        this.wire = wire;
        this.own = own;
        this.requester = requester;
        this.peer = peer;
        this.log = log;
        long responseNanos = NicClock.nanosOf(own.options().responseTimeout());
        responseIsOverdue = () -> requester.isLate(checkedNanos, responseNanos);
        receiveIsOverdue = () -> requester.lacksReceive() && checkedNanos - requester.notReadyNanos() >= own.receiverNotReadyNanos();
        name = "leasehold-nic-" + own.device().attributes().name() + '-' + own.number();
        this.isInLoop = isInLoop;
        thread = isInLoop ? null : own.device().threads().newPlatform(name, this::run);
    }

    // ---- starting and ending

    String name() {
        return name;
    }

    @Nullable Thread thread() {
        return thread;
    }

    /// See [RemoteWire#start()].
    void start() {
        try {
            wire.prepare();
            own.addPolled(wire);
            Thread serving = thread;
            if (serving != null) {
                own.device().threads().start(serving);
            } else {
                wire.enterLoop();
            }
        } catch (RuntimeException | Error e) {
            own.removePolled(wire);
            end("the thread of the link did not start: " + e, AsyncEvent.Type.QP_FATAL);
            release();
            finished.countDown();
            throw e;
        }
    }

    /// Ends the connection beside the loop, since that may take as long as the peer lets it.
    void leftLoop() {
        own.device().threads().startJob(name, () -> {
            thread = Thread.currentThread();
            try {
                run();
            } finally {
                thread = null;
                finished.countDown();
            }
        });
    }

    /// See [RemoteWire#discard()].
    void discard() {
        ended = true;
        release();
        finished.countDown();
    }

    boolean hasEnded() {
        return ended;
    }

    /// See [Wire#breakOff].
    void breakOff() {
        if (ENDED.compareAndSet(this, false, true)) {
            wire.wake();
        }
    }

    /// See [Wire#awaitEnd].
    void awaitEnd(long deadlineNanos) {
        if (wire.isServedHere()) {
            return;
        }
        try {
            if (!awaitThread(deadlineNanos)) {
                log.log(System.Logger.Level.WARNING, "{0} still runs", name);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean awaitThread(long deadlineNanos) throws InterruptedException {
        // The wire's creator may be about to start the thread, which cannot be joined before that.
        while (!released.await(WAKE_INTERVAL_NANOS, TimeUnit.NANOSECONDS)) {
            if (NicClock.nanos() - deadlineNanos > 0) {
                return false;
            }
            // A peer that shares memory can cancel a wake-up by writing to the futex word.
            wire.wake();
        }
        long leftNanos = deadlineNanos - NicClock.nanos();
        Thread serving = thread;
        if (isInLoop || serving == null) {
            return finished.await(leftNanos, TimeUnit.NANOSECONDS);
        }
        return serving.getState() == Thread.State.NEW || serving.join(Duration.ofNanos(leftNanos));
    }

    private void run() {
        try {
            wire.serve();
        } catch (ProtocolViolation e) {
            log.log(System.Logger.Level.WARNING, "{0}: closing the connection to {1}: {2}", name, peer, e.getMessage());
            end("the peer violated the protocol: " + e.getMessage(), AsyncEvent.Type.QP_FATAL);
        } catch (FrameResponder.BrokenOnPurpose _) {
            end("the connection to " + peer + " was broken on purpose", AsyncEvent.Type.PEER_GONE);
        } catch (IOException e) {
            end("the connection to " + peer + ' ' + wire.describe(e), AsyncEvent.Type.PEER_GONE);
        } catch (RuntimeException | Error e) {
            log.log(System.Logger.Level.ERROR, name + ": closing the connection to " + peer, e);
            end("the connection to " + peer + " failed: " + e, AsyncEvent.Type.QP_FATAL);
        } finally {
            own.removePolled(wire);
            if (!own.isClosed()) {
                LockSupport.parkNanos(wire, RELEASE_DELAY_NANOS);
            }
            wire.linger();
            release();
            own.tell();
        }
    }

    private void end(String cause, AsyncEvent.Type event) {
        if (ENDED.compareAndSet(this, false, true)) {
            wire.onBroken();
            own.wireBroke(wire, event, cause);
        }
    }

    private void release() {
        wire.release();
        released.countDown();
    }

    // ---- requests in flight

    /// Whether a request awaits its response. Pollers read this hint without a lock.
    boolean hasInFlight() {
        return inFlight;
    }

    /// Updates [#hasInFlight()]. The caller holds the send lock.
    void publishInFlight() {
        boolean waiting = requester.isWaiting();
        if (inFlight != waiting) {
            // A volatile store would stall until the stores before it have drained.
            IN_FLIGHT.setRelease(this, waiting);
        }
    }

    /// Fails the oldest request and flushes the rest, unless `status` is a success. The caller holds the send lock.
    ///
    /// @param refused whether the peer refused the request, and so has executed none after it
    /// @return the effects for [#settle]
    int fail(WorkCompletionStatus status, boolean refused) {
        if (status == WorkCompletionStatus.SUCCESS) {
            return Wire.NOTHING;
        }
        own.markError();
        long inDoubt = requester.giveUp();
        own.sends().finish(status);
        own.sends().flush(refused ? 0 : inDoubt);
        return Wire.FAILED;
    }

    /// Fails the oldest request if one of its timeouts has passed. Only the thread calls this, with no lock held.
    void failOverdue(long nowNanos) {
        checkedNanos = nowNanos;
        own.failHead(wire, WorkCompletionStatus.RETRY_EXC_ERR, responseIsOverdue);
        own.failHead(wire, WorkCompletionStatus.RNR_RETRY_EXC_ERR, receiveIsOverdue);
    }

    /// See [Wire#settle].
    void settle(int due) {
        if ((due & Wire.FAILED) != 0) {
            own.finishError("a request failed");
        }
    }

    // ---- work that is deferred to the thread

    /// Has the thread [#settle] these effects. The caller may hold the send lock.
    @SuppressWarnings("NonAtomicVolatileUpdate") // Every writer holds the send lock.
    void deferEffects(int due) {
        own.sendLock().lock();
        try {
            effects |= due;
        } finally {
            own.sendLock().unlock();
        }
    }

    boolean hasEffects() {
        return effects != Wire.NOTHING;
    }

    /// Has the thread notify the completion queues.
    void deferNotification() {
        notificationDue = true;
    }

    boolean isNotificationDue() {
        return notificationDue;
    }

    /// Has the thread end the connection because of `cause`.
    void deferFailure(Throwable cause) {
        failure = cause;
    }

    boolean hasFailure() {
        return failure != null;
    }

    /// Whether the connection is up and no deferred work is left, so that the thread may sleep.
    boolean isIdle() {
        return !ended && !hasFailure() && !hasEffects() && !notificationDue;
    }

    /// Throws the deferred failure, if there is one.
    void rethrow() throws IOException {
        Throwable cause = failure;
        if (cause instanceof IOException e) {
            throw e;
        }
        if (cause != null) {
            throw new IllegalStateException(cause);
        }
    }

    /// Notifies the completion queues. Only the thread calls this, with no lock held.
    void notifyQueues() {
        notificationDue = false;
        own.tell();
    }

    /// Settles the deferred effects and notifies the completion queues. Only the thread calls this, with no lock held.
    void runDeferred() {
        // The flag is cleared first: a poller that defers more work from here on sets it again.
        notificationDue = false;
        int due;
        own.sendLock().lock();
        try {
            due = effects;
            effects = Wire.NOTHING;
        } finally {
            own.sendLock().unlock();
        }
        settle(due);
        own.tell();
    }
}
