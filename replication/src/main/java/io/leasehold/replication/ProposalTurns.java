package io.leasehold.replication;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Timer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Response;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.turns.OperationTurns;
import io.leasehold.structures.internal.turns.Precedence;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Holds a leader's proposals back while it is another session's [turn][Precedence] at one of their keys. To its client, such a proposal
/// only seems to be slow: it waits for one turn at most, which is a third of the time of an attempt. Thread-safe.
final class ProposalTurns {
    private static final Timer DEADLINES = Threads.timer("leasehold-turn-timer");

    private final OperationTurns turns;
    private final Executor executor;

    /// @param executor makes the proposals that have waited
    ProposalTurns(LongSupplier clock, Executor executor) {
        turns = new OperationTurns(clock);
        this.executor = executor;
    }

    /// Starts the `proposal` of an operation on the structure of `spec`, now or after a turn.
    CompletableFuture<Response> propose(long session, Spec spec, Operation operation, Supplier<CompletableFuture<Response>> proposal) {
        if (spec.kind() == Spec.Kind.OBJECT) {
            return proposal.get();
        }
        long scope = spec.name().hashCode();
        Precedence.Turn turn = turns.turnAgainst(scope, session, operation);
        CompletableFuture<Response> response = turn == null ? proposal.get() : after(turn, proposal);
        if (OperationTurns.mayRace(operation)) {
            CompletableFuture<Void> _ = response.thenAccept(one -> turns.note(scope, session, operation, one.answer()));
        }
        return response;
    }

    private CompletableFuture<Response> after(Precedence.Turn turn, Supplier<CompletableFuture<Response>> proposal) {
        Future<?> deadline = DEADLINES.after(turn.remainingNanos(), () -> turn.ended().complete(null));
        return turn.ended().thenComposeAsync(_ -> {
            deadline.cancel(false);
            return proposal.get();
        }, executor);
    }
}
