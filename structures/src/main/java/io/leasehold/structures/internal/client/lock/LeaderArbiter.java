package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.client.cluster.ClusterClient;
import io.leasehold.structures.internal.client.holds.Arbiter;
import io.leasehold.structures.internal.protocol.holds.HoldKind;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.protocol.holds.HoldResponse;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.LogPosition;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Response;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Takes requests about holds to the leader of a durable cluster's catalogue. A claim that the cluster declines looks `Taken`, and
/// [#isWorthAsking] tells the difference. Thread-safe.
final class LeaderArbiter implements Arbiter {
    private static final int GROUP = Place.CATALOGUE.group();
    /// A client notices so soon that the last member has been upgraded.
    private static final long DECLINED_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final Duration REVISION_WAIT = Duration.ofMillis(250);

    private final Supplier<ClusterClient> clients;
    private final LongSupplier clock;
    private final Runnable onGrant;
    private volatile OptionalLong declinedNanos = OptionalLong.empty();
    private volatile boolean isServed;

    private record Versioned(long layoutVersion, HoldResponse response) {
        static Versioned of(NodeAnswer.Data answer) {
            return Decoder.read(answer.bytes(), in -> new Versioned(in.i64(), HoldResponse.decode(in)));
        }
    }

    LeaderArbiter(Supplier<ClusterClient> clients, LongSupplier clock, Runnable onGrant) {
        this.clients = clients;
        this.clock = clock;
        this.onGrant = onGrant;
    }

    @Override
    public boolean isWorthAsking() {
        OptionalLong last = declinedNanos;
        return last.isEmpty() || clock.getAsLong() - last.getAsLong() > DECLINED_NANOS;
    }

    /// Whether the cluster has served the last request.
    boolean isServed() {
        return isServed;
    }

    /// The cluster may be another from now on.
    void forget() {
        isServed = false;
    }

    private static Request.Body body(HoldRequest request) {
        return new Request.OnLocks(new LockRequest.OnHolds(request.encode(new Encoder()).toBytes()));
    }

    @Override
    public HoldResponse ask(HoldRequest request, RetryDeadline deadline) {
        ClusterClient client = clients.get();
        ClusterClient.Reply reply = request instanceof HoldRequest.Acquire ? client.askCatalogue(body(request), deadline)
                : client.ask(GROUP, body(request), deadline);
        if (request instanceof HoldRequest.Census) {
            // Any cluster may respond, so this says nothing about claims.
            return reply.response().isDeclined() ? new HoldResponse.Keys(List.of())
                    : Versioned.of(ClusterClient.expect(reply.response().answer(), NodeAnswer.Data.class, deadline)).response;
        }
        if (reply.response().isDeclined() && (request instanceof HoldRequest.OfNobody
                || (request instanceof HoldRequest.Acquire acquire && HoldKind.of(acquire.name()) != HoldKind.LOCK))) {
            client.peers().holders(GROUP).forEach(node -> requireCurrent(client, node, deadline));
            throw NodeUnavailableException.of("semaphores and elections need replicated locks, and each member must have responded once"
                    + " as a node of 0.6.0 or later", null);
        }
        isServed = !reply.response().isDeclined();
        if (reply.response().isDeclined()) {
            declinedNanos = OptionalLong.of(clock.getAsLong());
            if (request instanceof HoldRequest.Acquire) {
                return new HoldResponse.Taken();
            }
            throw deadline.unavailable("the cluster takes no claims now", null);
        }
        if (reply.response().answer() instanceof NodeAnswer.Full(String cause) && cause.isEmpty()) {
            return new HoldResponse.Full();
        }
        Versioned answer = Versioned.of(ClusterClient.expect(reply.response().answer(), NodeAnswer.Data.class, deadline));
        if (answer.response instanceof HoldResponse.Held) {
            onGrant.run();
        }
        if (answer.layoutVersion > client.peers().layout().version()) {
            // Each new structure changes the layout, and a lock must not wait for that.
            client.peers().refresh(reply.node());
        }
        return answer.response;
    }

    private static void requireCurrent(ClusterClient client, int node, RetryDeadline deadline) {
        try {
            byte[] request = new Request(client.peers().cluster(), GROUP, new Request.LogRevision()).encode();
            if (client.peers().call(node, request, REVISION_WAIT).isDeclined()) {
                throw NodeAcquisition.tooOld(deadline.what(), node);
            }
        } catch (LeaseException _) {
            // It may be current.
        }
    }

    @Override
    public CompletableFuture<HoldResponse> watch(HoldRequest.Watch request) {
        return park(request, request.millis());
    }

    @Override
    public CompletableFuture<HoldResponse> look(HoldRequest.Look request) {
        return park(request, request.millis());
    }

    private CompletableFuture<HoldResponse> park(HoldRequest request, int millis) {
        Duration limit = Duration.ofMillis(millis).plusNanos(ClusterClient.ATTEMPT_NANOS);
        return clients.get().park(LogPosition.NONE, GROUP, body(request), limit, 0).thenApply(bytes -> {
            if (Response.decode(bytes).answer() instanceof NodeAnswer.Data answer) {
                return Versioned.of(answer).response;
            }
            throw NodeUnavailableException.of("the node hands over no locks now", null);
        });
    }
}
