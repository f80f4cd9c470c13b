package io.leasehold.replication;

import com.google.common.collect.Comparators;
import io.leasehold.lease.call.Delegation;
import io.leasehold.replication.raft.Proposer;
import io.leasehold.replication.state.LockChange;
import io.leasehold.replication.state.LockTable;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.protocol.holds.HoldResponse;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Response;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Serves one session's [HoldRequest] at the leader of the catalogue, which has applied the entries of all earlier ones.
///
/// @param slow runs what would hold up the connection's thread
record HoldService(Delegation session, ReplicaAccessPolicy guard, Proposer proposer, LockTable table, ReplicationProvider.Host host,
        Executor slow) {
    /// A lock does not wait longer for a member that has never said which release it runs.
    private static final Duration REVISIONS_WAIT = Duration.ofMillis(250);

    CompletableFuture<Response> serve(byte[] bytes) {
        HoldRequest request;
        try {
            request = Decoder.read(bytes, HoldRequest::decode);
        } catch (IllegalArgumentException e) {
            return invalid(String.valueOf(e.getMessage()));
        }
        if (!table.isReplicated()) {
            return CompletableFuture.completedFuture(Response.DECLINED);
        }
        return table.takesClaims() ? serve(request) : CompletableFuture.supplyAsync(host::areAllCurrent, slow)
                .applyToEither(proposer.await(() -> false, REVISIONS_WAIT), areAll -> areAll && proposer.isUpgraded())
                .thenComposeAsync(mayLog -> mayLog ? serve(request) : CompletableFuture.completedFuture(Response.DECLINED), slow);
    }

    private CompletableFuture<Response> serve(HoldRequest request) {
        return switch (request) {
            case HoldRequest.Acquire acquire -> acquire.permits() == 1 ? acquire(acquire) : invalid("a lock has one permit");
            case HoldRequest.Renew renew -> renew.kept().size() <= HoldRequest.CLAIMS_MAX
                    ? renewBy(new LockChange.OnHolds(renew, session.principal(), 0, false)) : invalid("a renewal has too many claims");
            // A client gives up its own claim, which needs no right.
            case HoldRequest.Release release -> proposer.propose(new LockChange.OnHolds(release, session.principal(), 0, false));
            case HoldRequest.Watch watch -> watch(watch);
        };
    }

    private static CompletableFuture<Response> invalid(String why) {
        return CompletableFuture.completedFuture(new Response(0, new NodeAnswer.Invalid(why)));
    }

    private Duration grace() {
        return host.lockGrace(table.longestTermMillis());
    }

    private CompletableFuture<Response> acquire(HoldRequest.Acquire asked) {
        guard.check(session.principal(), LockRequest.target(asked.name()), true);
        Duration grace = grace();
        if (grace.isPositive() && (grace.compareTo(LockService.UNTOLD_GRACE_MAX) <= 0 || isGranted(asked))) {
            return proposer.await(() -> false, grace).thenApply(_ -> proposer.redirect());
        }
        HoldRequest approved = new HoldRequest.Acquire(asked.client(), asked.ticket(), asked.name(), 1, termFor(asked), asked.waits());
        return host.tokens().refusal(proposer).map(CompletableFuture::completedFuture).orElseGet(() -> renewBy(
                new LockChange.OnHolds(approved, session.principal(), guard.quota(session.principal()).leases(), !grace.isPositive())));
    }

    /// A grant from a backup may have ended since, without its client ever hearing of it.
    private boolean isGranted(HoldRequest.Acquire asked) {
        return table.claimsOf(asked.client(), session.principal()).stream()
                .anyMatch(row -> row.ticket() == asked.ticket() && row.token() != 0);
    }

    /// The node's own term stands for the default, since it follows the election timeout.
    private int termFor(HoldRequest.Acquire asked) {
        long wanted = asked.termMillis() <= LockRequest.TERM_MILLIS ? 0 : Math.min(asked.termMillis(), host.maxTerm().toMillis());
        return Math.max(proposer.timeouts().lockMillis(), (int) wanted);
    }

    private CompletableFuture<Response> renewBy(LockChange.OnHolds change) {
        HoldRevoker.Claimant client = new HoldRevoker.Claimant(change.request().client(), session.principal());
        host.revoker().checkRights(client, table, proposer);
        CompletableFuture<Response> response = proposer.propose(change);
        CompletableFuture<Void> _ = response.thenRun(() -> host.revoker().note(client, session));
        return response;
    }

    /// The first waiter of each term opens the lines.
    private CompletableFuture<Response> watch(HoldRequest.Watch asked) {
        Duration wait = Duration.ofMillis(Math.max(0, asked.millis()));
        Duration grace = grace();
        if (grace.isPositive()) {
            return proposer.await(() -> false, Comparators.min(wait, grace))
                    .thenApply(_ -> new Response(0, table.answer(new HoldResponse.Grants(List.of()))));
        }
        Optional<Response> refusal = host.tokens().refusal(proposer);
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(refusal.get());
        }
        return table.areLinesOpen() ? park(asked, wait) : proposer.propose(new LockChange.Open())
                .thenCompose(opened -> opened.isRedirection() ? CompletableFuture.completedFuture(opened) : park(asked, wait));
    }

    private CompletableFuture<Response> park(HoldRequest.Watch asked, Duration wait) {
        return proposer.await(() -> !table.areLinesOpen() || !table.grantsOf(asked, session.principal()).grants().isEmpty(), wait)
                .thenApply(_ -> new Response(0, table.answer(table.grantsOf(asked, session.principal()))));
    }
}
