package io.leasehold.lease.internal.client.wait;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.client.session.ResumableSession;
import io.leasehold.lease.internal.client.session.ResumableSession.Hold;
import io.leasehold.lease.internal.client.session.SessionCore;
import io.leasehold.lease.internal.client.session.SessionLife;
import io.leasehold.lease.internal.client.session.SessionNodes;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Shares the time of one operation between the connections that it needs and its wait at the node. Not thread-safe.
///
/// If a program has stated the time, both together end by the grace beyond it. Otherwise the connect timeout and the request timeout apply.
public final class TimedWait {
    private final boolean isStated;
    private long connectingNanos;
    /// How much longer the last request may wait for its response, if the time is stated.
    private @Nullable LongSupplier remainingNanos;

    public TimedWait(boolean isStated) {
        this.isStated = isStated;
    }

    boolean isStated() {
        return isStated;
    }

    /// Holds the session at a node, and connects it if it is new or idle.
    ///
    /// @throws NodeUnavailableException if the node is unreachable, or the grace beyond a stated `time` is over
    public Hold hold(SessionNodes nodes, int node, Duration time) {
        ResumableSession known = nodes.known(node);
        Hold ready = known == null ? null : known.tryHold();
        if (ready != null) {
            return ready;
        }
        SessionLife life = nodes.nearest(node);
        LongSupplier clock = life.clock();
        long startNanos = clock.getAsLong();
        long leftNanos = SystemClock.nanosOf(time) - connectingNanos;
        if (isStated && known != null) {
            life.resumeWithin(leftNanos);
        } else if (isStated) {
            SessionLife.awaitConnection(CompletableFuture.supplyAsync(() -> nodes.at(node), Threads.waiter("leasehold-connect")::start),
                    node, Duration.ofNanos(leftNanos + life.graceNanos()));
        }
        Hold hold = nodes.at(node).resumable().hold();
        noteConnecting(clock.getAsLong() - startNanos);
        return hold;
    }

    void noteConnecting(long nanos) {
        connectingNanos += isStated ? nanos : 0;
    }

    /// How long the node may still hold the request back. It does not fall to zero, since a request without patience overtakes others.
    public long leftNanos(Duration time) {
        long nanos = SystemClock.nanosOf(time);
        return Math.max(Math.min(1, nanos), nanos - connectingNanos);
    }

    /// How long the caller waits for the response to a request that it sends now.
    public long timeoutNanos(SessionCore core, Duration time) {
        long usualNanos = leftNanos(time) + core.requestTimeoutNanos();
        if (!isStated) {
            return usualNanos;
        }
        long nanos = Math.clamp(SystemClock.nanosOf(time) + core.life().graceNanos() - connectingNanos, 0, usualNanos);
        LongSupplier clock = core.life().clock();
        long startNanos = clock.getAsLong();
        remainingNanos = () -> nanos - (clock.getAsLong() - startNanos);
        return nanos;
    }

    /// Runs a step that follows the response, and returns whether it has ended. It goes on in the background once the time is over.
    public boolean followUp(Runnable step) {
        if (remainingNanos == null) {
            step.run();
            return true;
        }
        CompletableFuture<?> job = CompletableFuture.runAsync(step, Threads.waiter("leasehold-follow-up")::start);
        try {
            Uninterruptibles.getUninterruptibly(job, Duration.ofNanos(remainingNanos.getAsLong()));
        } catch (ExecutionException _) {
            Threads.await(job);
        } catch (TimeoutException _) {
            return false;
        }
        return true;
    }
}
