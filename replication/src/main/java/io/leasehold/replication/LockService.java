package io.leasehold.replication;

import static io.leasehold.structures.internal.replicated.protocol.LockRequest.target;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.replication.raft.Proposer;
import io.leasehold.replication.state.CatalogueState;
import io.leasehold.replication.state.LockChange;
import io.leasehold.replication.state.LockTable;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.FencingTokens;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Response;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Serves one principal's request about locks at the leader of the catalogue.
///
/// @param slow runs what would hold up the connection's thread
record LockService(String principal, ReplicaAccessPolicy guard, Proposer proposer, CatalogueState catalogue, RestartGrace restart,
        TokenFloor tokens, Executor slow) {
    private static final int NAMES_MAX = 256;
    /// A client can wait this long for a leader without timing out. During a longer grace period, the node reports the lock as taken.
    static final Duration UNTOLD_GRACE_MAX = Duration.ofSeconds(6);
    /// A floor cannot be taken back, so one with a digit too many must not push the tokens beyond what a double holds.
    private static final long FLOOR_MAX = 9_000_000_000_000_000L;

    CompletableFuture<Response> serve(LockRequest request) {
        LockTable table = catalogue.locks();
        if (!(table.isReplicated() || request instanceof LockRequest.Replicate)) {
            // Clients ask only after a probe, so this replica is behind. Otherwise the entry would stop any member of 0.2.0.
            return CompletableFuture.completedFuture(proposer.redirect());
        }
        Duration grace = restart.left(table.longestTermMillis());
        return switch (request) {
            case LockRequest.Acquire(String name, _) when grace.isPositive() -> {
                guard.check(principal, target(name), true);
                yield proposer.await(() -> false, grace).thenApply(
                        _ -> grace.compareTo(UNTOLD_GRACE_MAX) > 0 ? new Response(0, table.answer(name, false)) : proposer.redirect());
            }
            case LockRequest.Acquire(String name, UUID holder) -> acquire(name, holder);
            case LockRequest.Floor(long token) -> setFloor(token);
            case LockRequest.Renew(String name, UUID holder, long token) ->
                propose(target(name), new LockChange.Renew(name, holder, token));
            case LockRequest.Release(String name, UUID holder, long token) ->
                propose(target(name), new LockChange.Release(name, holder, token));
            case LockRequest.Destroy(String name, long token) -> {
                guard.checkChange(principal, target(name), new Operation.Drop());
                yield propose(target(name), new LockChange.Destroy(name, token));
            }
            case LockRequest.Replicate(boolean isOn) -> propose(ReservedNames.MEMBERS, new LockChange.Replicate(isOn));
            case LockRequest.Await(String name, int millis) -> {
                guard.check(principal, target(name), false);
                yield await(name, Duration.ofMillis(millis));
            }
            case LockRequest.OnHolds _, LockRequest.Revise _ -> CompletableFuture.completedFuture(Response.DECLINED);
            case LockRequest.Vouch _ -> {
                guard.check(principal, ReplicaAccessPolicy.RAFT, true);
                yield CompletableFuture.completedFuture(grace.isPositive() ? Response.DECLINED : RestartGrace.vouch(proposer));
            }
            case LockRequest.Names(String from, int most) -> CompletableFuture.supplyAsync(() -> names(from, most), slow);
            case LockRequest.Holder(String name) -> {
                // At a node that does not authenticate, knowing a principal is enough to act as it.
                guard.check(principal, ReservedNames.CLIENTS, true);
                yield CompletableFuture.completedFuture(new Response(0, new NodeAnswer.Data(new Encoder()
                        .list(table.find(name).stream().toList(), (out, row) -> out.text(row.principal()).i64(row.token())).toBytes())));
            }
        };
    }

    private CompletableFuture<Response> acquire(String name, UUID holder) {
        guard.check(principal, target(name), true);
        if (restart.hasRestarted() && catalogue.locks().wouldRepeat(name, holder, proposer.areTokensSettled())) {
            // Members of 0.5.0 could not give the hold a new token, so it has to expire.
            return CompletableFuture.completedFuture(new Response(0, catalogue.locks().answer(name, false)));
        }
        return tokens.refusal(proposer).map(CompletableFuture::completedFuture).orElseGet(() -> proposer.propose(
                new LockChange.Grant(name, holder, principal, guard.quota(principal).leases(), proposer.timeouts().lockMillis())));
    }

    /// The waiter has no place in the line, so it reserves a turn. The wait ends when it needs another, and the client then asks again.
    private CompletableFuture<Response> await(String name, Duration wait) {
        LockTable table = catalogue.locks();
        boolean wantsTurn = wait.isPositive() && table.takesClaims() && guard.may(principal, target(name), true);
        CompletableFuture<?> reserved = wantsTurn && table.mayReserve(name) ? proposer.propose(new LockChange.Reserve(name))
                : CompletableFuture.completedFuture(null);
        return reserved.thenCompose(_ -> proposer.await(() -> table.isFree(name) || (wantsTurn && table.mayReserve(name)), wait))
                .thenApply(_ -> new Response(0, table.answer(name, table.isFree(name))));
    }

    private CompletableFuture<Response> setFloor(long token) {
        guard.check(principal, ReservedNames.MEMBERS, true);
        long most = Math.max(FLOOR_MAX, FencingTokens.ceiling(proposer.logMicros().orElse(0)));
        return token >= 0 && token <= most ? proposer.raiseTokens(token) : CompletableFuture.completedFuture(
                new Response(0, new NodeAnswer.Invalid("the floor of the tokens must be 0 to " + most + ", and is " + token)));
    }

    private CompletableFuture<Response> propose(AccessPolicy.Target target, LockChange change) {
        guard.check(principal, target, true);
        return proposer.propose(change);
    }

    private Response names(String from, int most) {
        List<String> page = catalogue.locks().names(from).filter(name -> guard.may(principal, target(name), false))
                .limit(Math.clamp(most, 0, NAMES_MAX)).toList();
        return new Response(0, new NodeAnswer.Data(new Encoder().list(page, Encoder::text).toBytes()));
    }
}
