package io.leasehold.structures.internal.client.handle;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeRestartedException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.structures.internal.client.async.HandleTimer;
import io.leasehold.structures.internal.client.memory.HeapEvents;
import io.leasehold.structures.internal.client.memory.HeapMemory;
import io.leasehold.structures.internal.client.memory.SpreadMemory;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.Begun;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Gives a program one structure, through any number of sessions. Thread-safe.
///
/// The handle makes a [HeapAttachment] when an operation needs one. It retires the attachment when a session is replaced, when a sweep
/// recalls it, and when it has been idle. An attachment that has only made calls holds nothing at the node, so it has no timer and is not
/// retired for being idle.
///
/// An operation that failed without effect runs again on the next attachment. One that is in doubt does not: its block may have been swept
/// and reused since, so remote memory no longer tells whether it took effect.
///
/// @param <E> the engine
public final class Handle<E extends Engine<E>> implements EngineRunner<E> {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int IDLE_TICKS = 8;
    /// Recurring chores keep an attachment for so long after the program's last operation.
    private static final int CHORE_TICKS = 60;
    /// An attachment that may have leaked is retired at this age, so that the node learns of it. Flapping links then cause few sweeps.
    private static final int LEAKY_TICKS = 20;
    /// After it has shed nothing, a handle pauses for so many times as long as the attempt took.
    private static final int SHED_PAUSE_FACTOR = 4;
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);
    private static final Duration CLOSE_POLL = Duration.ofMillis(50);

    private final String name;
    private final Retry retry;
    /// `null` for a handle that keeps the one memory that it was given.
    private final @Nullable Sweeps<E> sweeps;
    private final @Nullable AttachmentFactory origin;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile HeapAttachment<E> current;
    private volatile boolean isClosed;
    private volatile long shedFromNanos;

    private Handle(String name, Memory memory, E engine) {
        this.name = name;
        retry = new Retry(name, TimeLimit.fixed(Duration.ZERO), memory);
        origin = null;
        sweeps = null;
        current = new HeapAttachment<>(memory, engine);
    }

    private Handle(String name, AttachmentFactory origin, TimeLimit timeout, Function<Memory, E> opening) {
        this.name = name;
        this.origin = origin;
        retry = new Retry("an operation on '" + name + "'", timeout, origin.pacing);
        shedFromNanos = origin.pacing.clock().getAsLong();
        sweeps = new Sweeps<>(name, origin, timeout.length());
        current = attach(origin, memory -> {
            if (memory instanceof SpreadMemory spread) {
                spread.admitRoot();
            }
            return opening.apply(memory);
        });
        current.noteUse();
        sweeps.start(() -> current.engine);
    }

    /// Returns a handle that uses `memory` until it is closed, and never retries.
    public static <E extends Engine<E>> Handle<E> on(String name, Memory memory, E engine) {
        return new Handle<>(name, memory, engine);
    }

    /// Opens a structure.
    ///
    /// @param name for messages
    /// @param opening reads or creates the structure's root
    public static <E extends Engine<E>> Handle<E> open(String name, AttachmentFactory origin, TimeLimit timeout,
            Function<Memory, E> opening) {
        try {
            return new Handle<>(name, origin, timeout, opening);
        } catch (RuntimeException e) {
            origin.release();
            throw e;
        }
    }

    private HeapAttachment<E> attach(AttachmentFactory from, Function<Memory, E> engine) {
        AtomicReference<@Nullable HeapAttachment<E>> made = new AtomicReference<>();
        HeapMemory memory = from.attach(new HeapEvents(() -> {
            HeapAttachment<E> recalled = made.get();
            if (recalled != null) {
                recalled.retire();
            }
        }, Objects.requireNonNull(sweeps).onNotice()));
        try {
            HeapAttachment<E> attachment = new HeapAttachment<>(memory, engine.apply(memory));
            made.set(attachment);
            tickIfHolding(attachment);
            return attachment;
        } catch (RuntimeException e) {
            memory.noteLeak();
            memory.close();
            throw e;
        }
    }

    private void tickIfHolding(HeapAttachment<E> attachment) {
        if (origin != null && attachment.beginsToTick()) {
            tickLater(attachment, (HeapMemory) attachment.memory, 0, IDLE_TICKS);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The ticks end with the attachment.
    private void tickLater(HeapAttachment<E> attachment, HeapMemory memory, int age, int idleTicks) {
        HandleTimer.after(TICK_NANOS, () -> {
            int idle = attachment.takeUse() ? 0 : idleTicks + 1;
            boolean isIdle = idle >= (attachment.hasChores() ? CHORE_TICKS : IDLE_TICKS);
            if ((isIdle && !attachment.isBusy()) || (age >= LEAKY_TICKS && !memory.isClean()) || memory.isOutdated()) {
                attachment.retire();
            }
            if (attachment.enter()) {
                try {
                    memory.flush();
                } finally {
                    attachment.leave();
                }
                tickLater(attachment, memory, Math.min(age + 1, LEAKY_TICKS), idle);
            }
        });
    }

    private HeapAttachment<E> enter() {
        HeapAttachment<E> attachment = current;
        while (!attachment.enter()) {
            attachment = reattach();
        }
        return attachment;
    }

    private HeapAttachment<E> reattach() {
        lock.lock();
        try {
            if (isClosed || origin == null) {
                throw new IllegalStateException("structure '" + name + "' is closed");
            }
            if (current.isRetired()) {
                current = attachAgain(origin);
            }
            return current;
        } finally {
            lock.unlock();
        }
    }

    private HeapAttachment<E> attachAgain(AttachmentFactory from) {
        while (true) {
            RemoteHeap tried = from.heap();
            try {
                return attach(from, current.engine::on);
            } catch (LeaseException e) {
                if (!hasMoved(tried, e)) {
                    throw e;
                }
            }
        }
    }

    /// Throws an outage if it cannot tell whether a structure that seems gone has moved.
    private boolean hasMoved(RemoteHeap tried, LeaseException failure) {
        boolean isOutage = failure instanceof NodeUnavailableException || failure instanceof LeaseExpiredException;
        boolean isAway = isOutage || failure instanceof NoSuchNameException || failure instanceof NodeRestartedException;
        try {
            return isAway && origin != null && current.engine.followsMoves() && origin.follow(tried, failure);
        } catch (NodeUnavailableException e) {
            if (isOutage) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public <A, T extends @Nullable Object> T call(A argument, BiFunction<E, A, T> step) {
        return call(argument, step, true);
    }

    @Override
    public <T extends @Nullable Object> T onHandle(Function<Handle<E>, T> use) {
        return use.apply(this);
    }

    /// As [#call(Function)], but it fails at once at an unreachable node unless it `waits`.
    public <T extends @Nullable Object> T call(boolean waits, Function<E, T> step) {
        return call(step, (engine, function) -> function.apply(engine), waits);
    }

    /// As [#call(boolean, Function)], with an argument.
    public <A, T extends @Nullable Object> T call(A argument, BiFunction<E, A, T> step, boolean waits) {
        HeapAttachment<E> first = null;
        try {
            first = enter().noteUse();
            return apply(first, argument, step);
        } catch (LeaseException e) {
            AtomicReference<@Nullable HeapAttachment<E>> used = new AtomicReference<>(first);
            FullNodeWait refusals = new FullNodeWait(retry.pacing().clock());
            return Retry.<T>after(e, retry.start(),
                    (failure, deadline) -> !refusals.isFinal(failure) && retries(failure, deadline, used.getAndSet(null), waits), () -> {
                refusals.noteAttempt();
                HeapAttachment<E> next = enter().noteUse();
                used.set(next);
                return apply(next, argument, step);
            });
        }
    }

    /// Begins `step` on the present attachment, if there is one. A failure without effect leaves the operation to [#call].
    public <T> @Nullable Begun<T> begin(Function<E, @Nullable Begun<T>> step) {
        HeapAttachment<E> attachment = current;
        if (!attachment.enter()) {
            return null;
        }
        Begun<T> begun = null;
        try {
            begun = step.apply(attachment.noteUse().engine);
        } catch (LeaseException e) {
            requireNoEffect(e);
        } finally {
            if (begun == null) {
                attachment.leave();
            }
        }
        return begun == null ? null : finishingOn(attachment, begun);
    }

    private <T> Begun<T> finishingOn(HeapAttachment<E> attachment, Begun<T> begun) {
        Supplier<@Nullable T> outcome = () -> {
            try {
                return this.<Begun<T>, @Nullable T>apply(attachment, begun, (_, step) -> step.outcome().get());
            } catch (LeaseException e) {
                requireNoEffect(e);
                return null;
            }
        };
        return new Begun<>(begun.isDone(), begun.isUpdate(), outcome);
    }

    private static void requireNoEffect(LeaseException failure) {
        if (failure.effect() == LeaseException.Effect.UNKNOWN) {
            throw failure;
        }
    }

    /// @param used `null` if the operation got no attachment
    private boolean retries(LeaseException failure, RetryDeadline deadline, @Nullable HeapAttachment<E> used, boolean waits) {
        if (sweeps == null || failure.effect() == LeaseException.Effect.UNKNOWN) {
            return false;
        }
        try {
            if (used != null && used.memory instanceof HeapMemory memory && hasMoved(memory.rootHeap(), failure)) {
                used.retire();
                return true;
            }
        } catch (NodeUnavailableException e) {
            if (!waits || !Retry.isOutage(e) || deadline.isOver()) {
                throw deadline.giveUp(e);
            }
            return true;
        }
        if (failure instanceof CapacityException && used != null) {
            return !deadline.isOver() && (shed(used) || makeRoom(sweeps, used));
        }
        boolean isLost = used != null && !used.memory.isConnected();
        boolean isOutage = Retry.isOutage(failure) || (isLost && failure instanceof LeaseExpiredException);
        // A caller that does not wait still tries a successor that is there already.
        if (isOutage && !waits && !(used != null && isLost && used.isRetired())) {
            throw deadline.giveUp(failure);
        }
        return isOutage;
    }

    private <A, T extends @Nullable Object> T apply(HeapAttachment<E> attachment, A argument, BiFunction<E, A, T> step) {
        try {
            return step.apply(attachment.engine, argument);
        } catch (LeaseException e) {
            if (origin != null && attachment.memory instanceof HeapMemory memory) {
                // These come from requests of their own, before an operation has anything at stake.
                if (!(e instanceof CapacityException || e instanceof AccessDeniedException)) {
                    memory.noteLeak();
                }
                if (memory.isOutdated()) {
                    attachment.retire();
                }
            }
            throw e;
        } finally {
            attachment.leave();
            tickIfHolding(attachment);
        }
    }

    /// Has the structure drop what has expired, and gives that back with the leases that could still see it.
    ///
    /// @return whether the operation that lacked memory on `failed` should run again
    private boolean shed(HeapAttachment<E> failed) {
        long startNanos = retry.pacing().clock().getAsLong();
        if (startNanos - shedFromNanos < 0 || !failed.enter()) {
            return false;
        }
        try {
            if (apply(failed, retry.limit().length().dividedBy(2), Engine::shed)) {
                failed.retireAndClose();
                failed.awaitClosed(CLOSE_WAIT);
                return true;
            }
        } catch (LeaseException | StaleAccess _) {
            // The operation itself has had no effect, and reports its own failure.
        }
        long endNanos = retry.pacing().clock().getAsLong();
        shedFromNanos = endNanos + SHED_PAUSE_FACTOR * (endNanos - startNanos);
        return false;
    }

    /// Gives back all that the handle holds, and sweeps if that may free more.
    ///
    /// @return whether the operation that lacked memory on `failed` should run again
    private boolean makeRoom(Sweeps<E> sweeper, HeapAttachment<E> failed) {
        return sweeper.relieve(failed.isRetired(), () -> {
            failed.retireAndClose();
            failed.awaitClosed(CLOSE_WAIT);
        });
    }

    /// Applies `step` once for a chore of the handle itself, which neither waits for a node nor keeps the handle from being idle.
    public <T extends @Nullable Object> T inBackground(Function<E, T> step) {
        return apply(enter(), step, (engine, function) -> function.apply(engine));
    }

    /// As [#inBackground], for a chore that comes too often to pay for new leases each time. The attachment is still retired now and then,
    /// so that the chore does not keep every node that it has ever visited.
    public <T extends @Nullable Object> T recurring(Function<E, T> step) {
        HeapAttachment<E> attachment = enter();
        attachment.noteChores();
        return apply(attachment, step, (engine, function) -> function.apply(engine));
    }

    /// The engine that was used last, for what needs no remote memory.
    public E engine() {
        return current.engine;
    }

    /// The engine for a read that needs nothing which its attachment holds; `null` if that is retired.
    public @Nullable E liveEngine() {
        HeapAttachment<E> attachment = current;
        return attachment.isRetired() ? null : attachment.noteUse().engine;
    }

    /// Whether it is connected, and has not found the structure destroyed. It does not ask the node.
    public boolean isLive() {
        try {
            current.memory.requireNotDestroyed();
            return current.memory.isConnected();
        } catch (NoSuchNameException _) {
            return false;
        }
    }

    /// Whether it reconnects, and can wait at the node.
    public boolean hasSession() {
        return origin != null;
    }

    /// The name of the structure's heap.
    public String heapName() {
        return Objects.requireNonNull(origin).heapName();
    }

    @Override
    public Handle<E> handle() {
        return this;
    }

    /// Lets go of a structure that is gone. Later calls still fail with what has become of it.
    public void abandon() {
        current.retire();
        releaseOrigin();
    }

    private void releaseOrigin() {
        if (origin != null) {
            origin.release();
        }
    }

    @Override
    public void close() {
        lock.lock();
        try {
            isClosed = true;
        } finally {
            lock.unlock();
        }
        if (sweeps != null) {
            sweeps.close();
        }
        releaseOrigin();
        current.retireAndClose();
        // A response may hold what the node has given up for good, such as an element.
        RetryDeadline deadline = retry.start();
        while (origin != null && current.isBusy() && current.memory.isConnected() && !deadline.isOver()) {
            current.awaitClosed(CLOSE_POLL);
        }
        if (!current.isBusy()) {
            // The timer may be closing it, and the caller may close the session next.
            current.awaitClosed(CLOSE_WAIT);
        }
    }
}
