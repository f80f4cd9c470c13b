package io.leasehold.lease.internal.client.data;

import io.leasehold.lease.internal.client.control.CallbackQueue;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.Yielding;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Waits for chains, in the way that costs least: a lone caller polls for itself for about as long as a round trip takes; where
/// many wait, parking costs less than taking turns. Every wait is bounded, and keeps the interrupt status.
public final class ChainWaiter {
    private static final int SPINS = 128;
    /// And so many more for each operation, for they are carried out one after the other.
    private static final int SPINS_EACH = 4;
    /// Looks between two at the clock.
    private static final int LOOKS = 32;
    private static final int YIELDS_ALONE = 200;
    private static final int YIELDS_IN_A_CROWD = 4;
    /// With more chains than this on the way a caller is better parked.
    private static final int CROWD = 4;
    /// A parked caller looks for itself that often: the thread that should tell it may be held up in somebody's callback.
    private static final long LOOK_NANOS = 10_000_000;
    /// What is left for the completions of a pair that was broken because they did not come.
    private static final int GRACE_SHARE = 4;

    private final ChainPath path;
    private final CallbackQueue callbacks;
    private final long timeoutNanos;
    private final Patience patience = new Patience();
    private final Yielding yielding = new Yielding();

    /// @param timeoutNanos how long an operation may take
    ChainWaiter(ChainPath path, CallbackQueue callbacks, long timeoutNanos) {
        this.path = path;
        this.callbacks = callbacks;
        this.timeoutNanos = timeoutNanos;
    }

    /// Waits until a chain without callback has ended.
    ///
    /// @return whether it has; `false`: it is on the way still, and [WorkChain#leave] must follow
    public boolean await(WorkChain chain) {
        boolean alone = path.onTheWay() <= CROWD;
        for (int i = 0; i < SPINS && !chain.hasEnded(); i++) {
            // Over shared memory whoever polls fetches the answer itself, sooner than anybody could tell it.
            if (alone && path.lookFor(chain, SPINS + SPINS_EACH * chain.size())) {
                callbacks.run();
                break;
            }
            Thread.onSpinWait();
        }
        return chain.hasEnded() || alone && lookOn(chain) || poll(chain) || parkUntil(chain, begin(chain) + timeoutNanos) || giveUp(chain);
    }

    private static long begin(WorkChain chain) {
        return chain.startNanos != 0 ? chain.startNanos : SystemClock.NANOS.getAsLong();
    }

    /// Looks on without yielding, for as long as that is worth it, and nobody else does.
    private boolean lookOn(WorkChain chain) {
        long most = patience.nanos();
        long start = SystemClock.NANOS.getAsLong();
        long spent = 0;
        while (spent < most && !chain.hasEnded()) {
            if (!path.lookFor(chain, LOOKS)) {
                return false;
            }
            callbacks.run();
            spent = SystemClock.NANOS.getAsLong() - start;
        }
        if (chain.hasEnded()) {
            patience.paid(spent);
        } else {
            patience.wasInVain();
        }
        return chain.hasEnded();
    }

    private boolean poll(WorkChain chain) {
        int yields = path.onTheWay() <= CROWD ? YIELDS_ALONE : YIELDS_IN_A_CROWD;
        for (int i = 0; i < yields; i++) {
            path.look();
            callbacks.run();
            if (chain.hasEnded()) {
                return true;
            }
            if (!yielding.tryYield()) {
                break;
            }
        }
        return chain.hasEnded();
    }

    private boolean parkUntil(WorkChain chain, long deadlineNanos) {
        boolean interrupted = false;
        chain.waiter = Thread.currentThread();
        while (!chain.hasEnded()) {
            long left = deadlineNanos - SystemClock.NANOS.getAsLong();
            if (left <= 0) {
                break;
            }
            LockSupport.parkNanos(chain, Math.min(left, LOOK_NANOS));
            interrupted |= Thread.interrupted();
            path.drain();
        }
        chain.waiter = null;
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return chain.hasEnded();
    }

    /// The time is over: a chain that waits for its turn ends at once, one that is on the way when its pair is broken for it.
    private boolean giveUp(WorkChain chain) {
        giveUp(chain, path);
        return parkUntil(chain, SystemClock.NANOS.getAsLong() + timeoutNanos / GRACE_SHARE);
    }

    /// Has a chain end soon that did not end in time.
    static void giveUp(WorkChain chain, ChainPath path) {
        chain.givenUp = true;
        if (path.withdraw(chain)) {
            path.end(chain, WorkChain.Fault.UNREACHABLE);
            return;
        }
        @Nullable DataPair pair = chain.pair;
        if (pair != null && chain.state() == WorkChain.POSTED && path.breakPair(pair)) {
            pair.flush();
        }
    }
}
