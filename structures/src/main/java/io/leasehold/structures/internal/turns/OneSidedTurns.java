package io.leasehold.structures.internal.turns;

import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.Durations;
import io.leasehold.structures.internal.retry.RetryBudget;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;

/// Takes and gives [turns][RootTurns] for a handle that writes one-sidedly, and that no node can therefore hold back. Its methods throw no
/// failure of the node, and may run in the middle of an operation. Thread-safe.
public final class OneSidedTurns {
    /// One in so many conditional writes reads the word.
    private static final int WRITES_PER_READ = 32;
    /// For so long after it has met a turn, a handle reads the word before each attempt. Slow rivals would otherwise miss most turns.
    private static final long ALERT_NANOS = 2 * Precedence.TURN_NANOS_MAX;
    /// A renewed lease costs one attempt.
    private static final int ATTEMPTS = 2;
    private static final long CALLER = 0;

    private final Memory memory;
    private final long near;
    private final int offset;
    private final long waitNanos;
    private final RootTurns turns;
    private final AtomicInteger writes = new AtomicInteger();
    private volatile boolean isAlert;
    private volatile long metNanos;

    /// @param near an address on the node that has the word, and that the writes need anyway
    /// @param offset of the word in [that node's root][Memory#rootNear]
    /// @param timeout of the handle
    public OneSidedTurns(Memory memory, long near, int offset, Duration timeout) {
        this.memory = memory;
        this.near = near;
        this.offset = offset;
        waitNanos = Math.min(Precedence.TURN_NANOS_MAX, Durations.nanos(timeout) / 4);
        turns = new RootTurns(this::compareAndSet, memory.clock());
    }

    /// Comes before a conditional write, and waits if it finds that it is another's turn at `key`.
    public void giveWay(long key) {
        if (writes.incrementAndGet() % WRITES_PER_READ == 0 || isAlert) {
            awaitTurn(key);
        }
    }

    private void awaitTurn(long key) {
        long startNanos = memory.clock().getAsLong();
        for (int pauses = 0; turns.mustWait(key, CALLER, read()) && memory.clock().getAsLong() - startNanos < waitNanos; pauses++) {
            RetryBudget.pauseForRival(memory, pauses);
        }
    }

    /// Notes the outcome of a CAS on `key` that has expected `expectation`. After a loss it may wait as [#giveWay] does.
    public void note(long key, long expectation, boolean hasWon) {
        if (hasWon) {
            turns.noteWin(key, CALLER);
            return;
        }
        if (isAlert) {
            awaitTurn(key);
        }
        turns.noteLoss(key, CALLER, expectation);
    }

    private long read() {
        long word = tryOrElse(access -> access.readWordNow(address()), 0);
        if (word != 0) {
            noteTurn();
        } else if (isAlert && memory.clock().getAsLong() - metNanos > ALERT_NANOS) {
            isAlert = false;
        }
        return word;
    }

    private void noteTurn() {
        metNanos = memory.clock().getAsLong();
        isAlert = true;
    }

    private boolean compareAndSet(long expected, long desired) {
        noteTurn();
        return expected == tryOrElse(access -> {
            int position = access.compareAndSwap(address(), expected, desired);
            access.execute();
            return access.previous(position);
        }, ~expected);
    }

    /// It may have to reach the node, and then fails as a step does.
    private long address() {
        return memory.rootNear(near) + offset;
    }

    private long tryOrElse(ToLongFunction<Access> step, long otherwise) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            try (Access access = memory.access()) {
                return step.applyAsLong(access);
            } catch (StaleAccess _) {
                // The next access has the new lease.
            } catch (LeaseException | IllegalStateException _) {
                // The operation meets that failure itself, and knows whether it has taken effect.
                break;
            }
        }
        return otherwise;
    }
}
