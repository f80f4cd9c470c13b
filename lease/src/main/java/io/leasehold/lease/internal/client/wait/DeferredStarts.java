package io.leasehold.lease.internal.client.wait;

import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.client.session.ResumableSession;
import io.leasehold.lease.internal.client.session.ResumableSession.Hold;
import io.leasehold.lease.internal.client.session.SessionCore;
import io.leasehold.lease.internal.client.session.SessionLife;
import io.leasehold.lease.internal.client.session.SessionNodes;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/// Starts asynchronous operations without making their callers wait for a connection. Thread-safe.
///
/// While the session at a node is new or idle, one job connects it, and then starts the operations in the order of their calls.
public final class DeferredStarts {
    /// The operations that wait, for each node that has such a job. Guarded by this.
    private final Map<Integer, Set<Operation>> lines = new HashMap<>();

    private record Operation(CompletableFuture<?> outcome, Consumer<Hold> start) {
    }

    /// Runs `start` now or later, under a hold that lasts until `outcome` is done. `start` has to see to that.
    ///
    /// `outcome` fails if the session cannot connect, or not by the grace beyond a stated `time`.
    public void start(SessionNodes nodes, int node, TimedWait wait, Duration time, CompletableFuture<?> outcome,
            Consumer<SessionCore> start) {
        ResumableSession known = nodes.known(node);
        Hold ready = known == null || hasLine(node) ? null : known.tryHold();
        if (ready != null) {
            startUnder(ready, outcome, start);
            return;
        }
        SessionLife life = nodes.nearest(node);
        long startNanos = life.clock().getAsLong();
        Operation operation = new Operation(outcome, hold -> {
            wait.noteConnecting(life.clock().getAsLong() - startNanos);
            startUnder(hold, outcome, start);
        });
        boolean isFirst = join(node, operation);
        CompletableFuture<?> _ = outcome.whenComplete((_, _) -> leave(node, operation));
        if (wait.isStated()) {
            Future<?> timer = SessionTimer.after(SystemClock.nanosOf(time) + life.graceNanos(), () -> {
                if (leave(node, operation)) {
                    fail(operation, SessionLife.notConnected(node, null));
                }
            });
            CompletableFuture<?> _ = outcome.whenComplete((_, _) -> timer.cancel(false));
        }
        if (isFirst) {
            Threads.waiter("leasehold-connect").start(() -> serve(nodes, node));
        }
    }

    private static void startUnder(Hold hold, CompletableFuture<?> outcome, Consumer<SessionCore> start) {
        try {
            start.accept(hold.core());
        } catch (RuntimeException e) {
            hold.close();
            throw e;
        }
        CompletableFuture<?> _ = outcome.whenComplete((_, _) -> hold.close());
    }

    private void serve(SessionNodes nodes, int node) {
        try (Hold hold = nodes.at(node).resumable().hold()) {
            // The job's own hold keeps these from waiting.
            drain(node, operation -> operation.start.accept(hold.core().resumable().hold()));
        } catch (RuntimeException | Error e) {
            drain(node, operation -> fail(operation, e));
        }
    }

    private void drain(int node, Consumer<Operation> step) {
        for (List<Operation> some = takeAll(node); !some.isEmpty(); some = takeAll(node)) {
            for (Operation operation : some) {
                try {
                    step.accept(operation);
                } catch (RuntimeException | Error e) {
                    fail(operation, e);
                }
            }
        }
    }

    /// The caller's dependent actions must run neither on the timer's thread nor on the one that starts the others.
    private static void fail(Operation operation, Throwable failure) {
        Threads.callback("leasehold-callbacks").start(() -> operation.outcome.completeExceptionally(failure));
    }

    private synchronized boolean hasLine(int node) {
        return lines.containsKey(node);
    }

    /// Returns whether the node needs a job.
    private synchronized boolean join(int node, Operation operation) {
        boolean isFirst = !lines.containsKey(node);
        lines.computeIfAbsent(node, _ -> new LinkedHashSet<>()).add(operation);
        return isFirst;
    }

    /// Returns false if the job has taken the operation.
    private synchronized boolean leave(int node, Operation operation) {
        Set<Operation> line = lines.get(node);
        return line != null && line.remove(operation);
    }

    /// The line ends only when all that it had have started, so that no later operation overtakes them.
    private synchronized List<Operation> takeAll(int node) {
        Set<Operation> line = Objects.requireNonNull(lines.get(node));
        List<Operation> all = List.copyOf(line);
        line.clear();
        if (all.isEmpty()) {
            lines.remove(node);
        }
        return all;
    }
}
